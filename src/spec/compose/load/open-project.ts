// Reads a Compose project into the canonical form that `docker compose config` prints: finds, loads
// and merges the files, parses the result, applies profiles, and reads env files and label files.

import { asMapping, type KeyPath } from '../compose-value.ts'
import type { ComposeProject, ComposeService } from '../model.ts'
import { locateFinding, type ParseContext } from '../parse/context.ts'
import { assembleProject, parseServices } from '../parse-project.ts'
import { findPlaceholder } from './command-variables.ts'
import { collectIncludedVariables } from './include.ts'
import { resolveFile } from './load-context.ts'
import { loadSources, type ProjectSources, type SourceOptions } from './load-sources.ts'
import { type ProjectLocation, splitList } from './locate-project.ts'
import { enableServices, pickServices, withDependencies } from './profiles.ts'
import { lookUpIn, type Variables } from './project-variables.ts'
import {
  type EnvFileUse,
  withEnvFilesRead,
  withInheritedVariables,
  withLabelFilesRead,
} from './service-environment.ts'
import {
  childOf,
  locate,
  type SourceLocation,
  type SourceNode,
  toComposeValue,
} from './source-node.ts'

/** Which part of a project a command needs. */
export type ProjectSelection = {
  /** The services named on the command line. They are enabled, whatever their profiles. */
  services?: readonly string[] | undefined
  /** Leaves out the services that are neither named nor a dependency. */
  dropsOthers?: boolean
  /** Leaves `env_file` unread, for a command that creates no container. */
  skipsEnvFiles?: boolean
}

type OpenProjectOptions = SourceOptions &
  ProjectSelection & {
    /** The values of `--profile`, which replace COMPOSE_PROFILES. */
    profiles?: readonly string[] | undefined
  }

export type ProjectSource = ProjectLocation & {
  /** The services that the files define and the project leaves out. They are no orphans. */
  disabledServices: readonly string[]
  /** Their definitions, with env files unread. A build may use one of them as a context. */
  inactiveServices: ComposeProject['services']
  /** The profiles of all services, active or not. */
  profiles: readonly string[]
  /** In their absolute form: the paths that the files have as relative ones. */
  relativePaths: ReadonlySet<string>
  /** See `variablesFor`. */
  includedVariables: Readonly<Record<string, Variables>>
  /** By service, in the order of its `env_file`. */
  envFileUses: ReadonlyMap<string, readonly EnvFileUse[]>
  /** The project has an `env_command`, whose variables are missing. */
  skippedEnvCommand?: true
  /** Where a value, or its key, was written. */
  locate(path: KeyPath, part?: 'key' | 'value'): SourceLocation
  /** The value as the files have it, merged but not parsed. */
  nodeAt(path: KeyPath): SourceNode | undefined
}

export type LoadedProject = ComposeProject & { source: ProjectSource }

/**
 * Finds and reads the project as `docker compose` would, and reports problems to `diagnostics`.
 * Undefined if there is no Compose file here or above.
 * @throws ConfigError if the files cannot be loaded.
 */
export const openProject = async (
  options: OpenProjectOptions,
): Promise<LoadedProject | undefined> => {
  const sources = await loadSources(options)
  if (sources === undefined) return undefined
  const { name, root, context: _, ...location } = sources
  // Validating what is left of a broken file would only add misleading problems.
  options.diagnostics.throwIfAny()
  const tree = asMapping(toComposeValue(root))
  const context = createParseContext(sources)
  const all = parseServices(tree, context)
  const profiles = options.profiles ?? splitList(sources.variables['COMPOSE_PROFILES'], ',')
  const active = enableServices(all, profiles, options.services ?? [])
  const { enabled, envFileUses } = await resolveServices(active, options, sources)
  const disabledServices = Object.keys(all).filter((service) => !Object.hasOwn(enabled, service))
  const source: ProjectSource = {
    ...location,
    disabledServices,
    inactiveServices: pickServices(all, disabledServices),
    profiles: [...new Set(Object.values(all).flatMap((service) => service.profiles ?? []))],
    relativePaths: sources.context.relativePaths,
    includedVariables: collectIncludedVariables(root),
    envFileUses,
    ...(findPlaceholder(sources.context.commandVariables) && { skippedEnvCommand: true }),
    locate: context.locate,
    nodeAt: (path) => path.reduce<SourceNode | undefined>(childOf, root),
  }
  return { ...assembleProject(tree, { name, enabled, all }, context), source }
}

/** The variables from which a secret or config, such as `secrets.db`, takes its `environment`. */
export const variablesFor = ({ source }: LoadedProject, label: string): Variables => ({
  ...source.includedVariables[label],
  ...source.variables,
})

const createParseContext = ({ root, context }: ProjectSources): ParseContext => ({
  // An absolute path is kept exactly as written.
  resolve: (path) => {
    if (/^(?:\/|[a-z]:)/i.test(path)) return path
    const absolute = resolveFile(path, context.directory, context.home)
    if (!path.startsWith('~')) context.relativePaths.add(absolute)
    return absolute
  },
  lookup: lookUpIn(context.variables),
  locate: (path, part) => locate(root, path, part),
  diagnostics: context.diagnostics,
})

/** Reads the files of the selected services only: those of the others need not exist. */
const resolveServices = async (
  services: ComposeProject['services'],
  { services: named = [], dropsOthers, skipsEnvFiles }: ProjectSelection,
  sources: ProjectSources,
): Promise<{ enabled: ComposeProject['services'] } & Pick<ProjectSource, 'envFileUses'>> => {
  const envFileUses = new Map<string, EnvFileUse[]>()
  const selected = named.length > 0 ? withDependencies(services, named) : Object.keys(services)
  const kept = dropsOthers && named.length > 0 ? pickServices(services, selected) : services
  const { locate, diagnostics } = createParseContext(sources)
  const resolve = async (name: string, parsed: ComposeService): Promise<ComposeService> => {
    const service = withInheritedVariables(parsed, sources.context)
    if (!selected.includes(name)) return service
    const context = {
      ...sources.context,
      report: (path: KeyPath, message: string) =>
        void diagnostics.problem(
          locateFinding({ path: ['services', name, ...path], message }, locate),
        ),
    }
    const labelled = await withLabelFilesRead(service, context)
    if (skipsEnvFiles) return labelled
    const uses: EnvFileUse[] = []
    envFileUses.set(name, uses)
    return withEnvFilesRead(labelled, { ...context, onFile: (use) => uses.push(use) })
  }
  const resolved: [string, ComposeService][] = []
  for (const [name, service] of Object.entries(kept))
    resolved.push([name, await resolve(name, service)])
  return { enabled: Object.fromEntries(resolved), envFileUses }
}
