// Reads a Compose project into the canonical form that `docker compose config` prints: loads and
// merges the files, normalizes each service, applies profiles and checks references.

import { basename, dirname, resolve } from 'node:path'
import type { Diagnostics } from '../yaml/config-error.ts'
import {
  asEntries,
  asList,
  asString,
  type ComposeMapping,
  getPath,
  isMapping,
  type KeyPath,
} from './compose-value.ts'
import type { VariableLookup } from './interpolate.ts'
import type { ComposeLoadOptions } from './load-file.ts'
import { loadFiles } from './load-files.ts'
import { DEFAULT_DEPENDENCY } from './merge.ts'
import { SERVICE_NORMALIZERS } from './normalize-service.ts'
import { type NormalizeContext, normalizeFields, unknownKeyMessage } from './normalizers.ts'
import { type LocationMap, locationKey } from './parse-documents.ts'
import { collectResources } from './resources.ts'
import { resolveServiceEnvironment } from './service-environment.ts'

type ComposeProjectOptions = {
  files: readonly string[]
  /** The project name. Defaults to `name:` in the file, then to the name of its directory. */
  name?: string
  profiles: readonly string[]
  lookup: VariableLookup
  readFile: ComposeLoadOptions['readFile']
  home: string
  diagnostics: Diagnostics
}

/** A Compose project in the form that `docker compose config` prints. */
export type ComposeProject = ComposeMapping & { name: string; services: ComposeMapping }

/** Reads the files of a project as Compose does, and reports problems to `diagnostics`. */
export const readComposeProject = async (
  options: ComposeProjectOptions,
): Promise<ComposeProject> => {
  const { files, lookup, readFile, diagnostics, home } = options
  const { tree, locations } = await loadFiles(files, { lookup, readFile, diagnostics })
  const folder = dirname(files[0] ?? '.')
  const report = createReporter(locations, diagnostics, files[0] ?? '')
  const context: NormalizeContext = {
    // An absolute path is kept exactly as written.
    resolve: (path) =>
      /^(?:\/|[a-z]:)/i.test(path) ? path : resolve(folder, path.replace(/^~(?=\/|$)/, home)),
    lookup,
    report,
  }
  const name = options.name ?? (asString(tree['name']) || normalizeProjectName(basename(folder)))
  for (const key of Object.keys(tree)) {
    if (!TOP_LEVEL_KEYS.has(key) && !key.startsWith('x-'))
      report([key], unknownKeyMessage(key, [...TOP_LEVEL_KEYS]))
  }
  const services: [string, ComposeMapping][] = []
  for (const [key, raw] of asEntries(tree['services'])) {
    const path = ['services', key]
    if (!isMapping(raw)) {
      report(path, 'expected a map with an image, or with build')
      continue
    }
    const service = addImpliedKeys(normalizeFields(raw, SERVICE_NORMALIZERS, path, context))
    const environment = await resolveServiceEnvironment(service, path, { ...options, context })
    const { env_file: _, environment: __, ...rest } = service
    services.push([key, { ...rest, ...(environment && { environment }) }])
  }
  const cycle = findCycle(new Map(services))
  if (cycle) report(['services', cycle[0] ?? ''], `dependency cycle: ${cycle.join(' -> ')}`)
  const enabled = filterByProfiles(services, options.profiles)
  checkServices(enabled, new Set(services.map(([key]) => key)), report)
  return {
    ...Object.fromEntries(asEntries(tree).filter(([key]) => key.startsWith('x-'))),
    name,
    services: Object.fromEntries(enabled),
    ...collectResources(tree, enabled, name, context),
  }
}

const TOP_LEVEL_KEYS = new Set([
  'version',
  'name',
  'include',
  'services',
  'networks',
  'volumes',
  'configs',
  'secrets',
])

/** Reports a problem at the nearest ancestor of its path whose location is known. */
const createReporter =
  (locations: LocationMap, { problem }: Diagnostics, file: string) =>
  (path: KeyPath, message: string): undefined => {
    for (let depth = path.length; depth > 0; depth--) {
      const location = locations.get(locationKey(path.slice(0, depth)))
      if (location) return void problem({ ...location, message: `${path.join('.')}: ${message}` })
    }
    problem({ file, message: `${path.join('.')}: ${message}` })
  }

/** Derives a project name from a directory name, as Compose does. */
const normalizeProjectName = (folder: string): string =>
  folder
    .toLowerCase()
    .replace(/[^-_a-z0-9]/g, '')
    .replace(/^[-_]+/, '')

/** Adds what other keys imply: dependencies on linked services, and the default network. */
const addImpliedKeys = (service: ComposeMapping): ComposeMapping => {
  const { networks, network_mode, command = null, entrypoint = null, depends_on = {} } = service
  const linked = [
    ...asList(service['links']).map((link) => asString(link).split(':')[0] ?? ''),
    ...[network_mode, service['ipc'], service['pid']].flatMap(
      (mode) => /^service:(.+)$/.exec(asString(mode))?.[1] ?? [],
    ),
  ]
  const volumeSources = asList(service['volumes_from']).map(
    (source) => asString(source).split(':')[0] ?? '',
  )
  const implied = Object.fromEntries([
    ...volumeSources
      .filter((name) => name !== 'container')
      .map((name) => [name, DEFAULT_DEPENDENCY] as const),
    ...linked.map((name) => [name, { ...DEFAULT_DEPENDENCY, restart: true }] as const),
  ])
  const dependencies = { ...implied, ...(isMapping(depends_on) ? depends_on : {}) }
  return {
    ...service,
    command,
    entrypoint,
    ...(asEntries(dependencies).length > 0 && { depends_on: dependencies }),
    ...(network_mode === undefined && networks === undefined && { networks: { default: null } }),
  }
}

const filterByProfiles = (
  services: readonly [string, ComposeMapping][],
  profiles: readonly string[],
): [string, ComposeMapping][] =>
  services.filter(([, service]) => {
    const serviceProfiles = asList(service['profiles']).map(asString)
    return (
      serviceProfiles.length === 0 ||
      profiles.includes('*') ||
      serviceProfiles.some((profile) => profiles.includes(profile))
    )
  })

/** Finds a cycle in `depends_on`. The first name is repeated at the end. */
const findCycle = (services: ReadonlyMap<string, ComposeMapping>): string[] | undefined => {
  const visited = new Set<string>()
  const visit = (name: string, stack: readonly string[]): string[] | undefined => {
    if (stack.includes(name)) return [...stack.slice(stack.indexOf(name)), name]
    if (visited.has(name)) return undefined
    for (const [next] of asEntries(services.get(name)?.['depends_on'])) {
      const cycle = visit(next, [...stack, name])
      if (cycle) return cycle
    }
    visited.add(name)
    return undefined
  }
  for (const name of services.keys()) {
    const cycle = visit(name, [])
    if (cycle) return cycle
  }
  return undefined
}

/** Limits that can also be set under `deploy.resources`. */
const DUPLICATE_LIMITS = [
  ['mem_limit', 'limits.memory'],
  ['mem_reservation', 'reservations.memory'],
  ['cpus', 'limits.cpus'],
  ['pids_limit', 'limits.pids'],
] as const

const checkServices = (
  services: readonly [string, ComposeMapping][],
  definedNames: ReadonlySet<string>,
  report: NormalizeContext['report'],
): void => {
  const enabledNames = new Set(services.map(([name]) => name))
  for (const [name, service] of services) {
    const path = ['services', name]
    if (service['image'] === undefined && service['build'] === undefined) {
      report(path, 'expected image or build')
    }
    for (const [key, deployKey] of DUPLICATE_LIMITS) {
      const [direct, underDeploy] = [
        service[key],
        getPath(service, `deploy.resources.${deployKey}`),
      ]
      if (
        direct === undefined ||
        underDeploy === undefined ||
        asString(direct) === asString(underDeploy)
      )
        continue
      report([...path, key], `differs from deploy.resources.${deployKey}; keep one`)
    }
    for (const [dependency, options] of asEntries(service['depends_on'])) {
      if (enabledNames.has(dependency) || (isMapping(options) && options['required'] === false))
        continue
      const reason = definedNames.has(dependency)
        ? 'is in a profile that is not enabled'
        : 'is not a service of this project'
      report([...path, 'depends_on'], `${dependency} ${reason}`)
    }
  }
}
