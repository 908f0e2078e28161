// What the user asks of `up`: the Compose file and the flags, checked before Docker is contacted.

import { CommandError } from '../../lib/command-error.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ComposeProject } from '../../spec/compose/model.ts'
import { toAlertSettings } from '../../spec/compose/policies.ts'
import { findUnsupported } from '../../spec/compose/unsupported.ts'
import type { AcmeDns } from '../../spec/ingress/acme-dns.ts'
import type { BackupSettings } from '../../spec/service/backup.ts'
import type { ProjectSettings } from '../../spec/service/project-settings.ts'
import { MAX_REPLICAS } from '../../spec/service/service-spec.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { readBackupSettings } from '../backup/backup-settings.ts'
import type { ProjectImageOptions } from '../images/project-images.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import { readHandlers } from '../project/project-code.ts'
import { assertSelected, assertServicesExist, selectServices } from '../project/select-services.ts'
import { type DeclaredRoutes, readDeclaredRoutes } from '../routes/read-routes.ts'
import { narrowProject } from './guards/selection.ts'
import { refusal, throwIfAny, type UpVerdict } from './guards/verdict.ts'

export type UpRequest = {
  project: LoadedProject
  options: UpOptions
  /** The services to deploy. */
  selected: readonly string[]
  /** The project with only those services, and that of `run`. */
  narrowed: LoadedProject
  /** Without the routes, which get their ports from the images. */
  settings: ProjectSettings
  routes: DeclaredRoutes
  /** Undefined if this command leaves the project's backups as they are. */
  backup?: BackupSettings | undefined
}

/** The request, and the cluster as it was before this command. */
export type ClusterRequest = UpRequest & { cluster: PlacementView }

/** Throws ConfigError, or CommandError `usage`. */
export const readRequest = async (
  project: LoadedProject,
  options: UpOptions,
): Promise<UpRequest> => {
  const selected = selectUpServices(project, options)
  const settings = {
    alerts: toAlertSettings(project),
    handlers: await readHandlers(project),
    ingress: { routes: {}, ...readDns(project) },
  }
  const narrowed = narrowProject(project, selected, options.oneOff)
  checkProject(narrowed, project.services)
  checkFlags(project, selected, options)
  const routes = await readDeclaredRoutes(project, selected)
  // Not for `create`, which would suspend the job, nor for what deploys a service on the side.
  const isDeploy =
    options.start !== false && options.rerunsJobs !== false && options.oneOff === undefined
  const backup = isDeploy ? await readBackupSettings(project) : undefined
  return { project, options, selected, narrowed, settings, routes, backup }
}

/** `run` names exactly the dependencies to deploy, which may be none. */
export const selectUpServices = (
  project: LoadedProject,
  { services, deps, oneOff }: UpOptions,
): string[] =>
  oneOff === undefined
    ? selectServices(project, services, { withDependencies: deps !== false })
    : services

const readDns = (project: LoadedProject): { acme_dns?: AcmeDns } => {
  const written = project['x-serfnode']?.acme_dns
  return written ? { acme_dns: { environment: {}, ...written } } : {}
}

export type HostNames = { self: string; hosts: readonly { id: string; name: string }[] }

export const checkFlags = (
  project: ComposeProject,
  selected: readonly string[],
  options: UpOptions,
): void => {
  refuseCombination(
    { '--no-recreate': options.recreate === false },
    {
      '--force-recreate': options.forceRecreate,
      '--always-recreate-deps': options.alwaysRecreateDeps,
      '--renew-anon-volumes': options.renewAnonVolumes,
    },
  )
  const scaled = (options.scale ?? []).map((text) => parseScale(text)[0])
  assertServicesExist(project, scaled)
  assertSelected(scaled, selected)
}

/** Refuses a project that uses what cannot be run. It may have only some of the `enabled` services. */
export const checkProject = (project: LoadedProject, enabled = project.services): void =>
  throwIfAny(project, findUnsupported(project, enabled))

/** For advice. Without an id, it is the host of the command; a dry run may have none yet. */
export const nameHost = ({ self, hosts }: HostNames, hostId = self): string =>
  hosts.find(({ id }) => id === hostId)?.name ?? 'the machine of the engine'

/** `findPlace` names the host on which the volume or network with that key belongs. */
export const refuseMissingExternals = (
  project: ComposeProject,
  kind: 'volumes' | 'networks',
  existing: readonly { name: string }[],
  findPlace: (key: string) => string,
): UpVerdict[] =>
  Object.entries(project[kind] ?? {}).flatMap(([key, { name, external }]) => {
    if (!external || existing.some((other) => other.name === name)) return []
    const noun = kind.slice(0, -1)
    const create = `create it on ${findPlace(key)}: docker ${noun} create ${name}`
    const hint = kind === 'networks' ? `start the project that defines it, or ${create}` : create
    const message = `${kind}.${key}: there is no ${noun} ${name}`
    return refusal(new CommandError('usage', message, { hint }))
  })

export type UpOptions = ProjectOptions &
  ProjectImageOptions & {
    services: string[]
    /** The service of `run`, which is checked with its dependencies but not deployed. */
    oneOff?: string
    /** False: a job that is deployed does not run again, unless it is named. */
    rerunsJobs?: boolean
    /** These three are on unless they are false. */
    deps?: boolean
    recreate?: boolean
    start?: boolean
    /** In the foreground, as in Compose: no rolling update, no rollback, and it outlasts another command's change. */
    isAttached?: boolean
    forceRecreate?: boolean
    alwaysRecreateDeps?: boolean
    renewAnonVolumes?: boolean
    /** Each is `SERVICE=NUMBER`. */
    scale?: string[]
    /** In seconds. */
    timeout?: number
    waitTimeout?: number
    dryRun?: boolean
    /** The variables that may have lost their values. An item may list several, with commas. */
    allowEmpty?: string[]
    /** Agrees that a service gets a new folder in place of one with its data. */
    allowNewFolders?: boolean
    /** Agrees that a service gets an empty volume in place of its data. */
    allowNewVolumes?: boolean
    /** Updates or removes members even if their service needs them. */
    allowOutage?: boolean
    removeOrphans?: boolean
    /** Whether to offer the removal of orphans on a terminal. */
    asksAboutOrphans?: boolean
    /** Replaces the containers of Docker Compose, if it has the project. */
    takeOver?: boolean
    /** Whether to offer that on a terminal. */
    offersTakeOver?: boolean
  }

export const parseScale = (text: string): [service: string, count: number] => {
  const [, service, count] = /^([^=]+)=(\d+)$/.exec(text) ?? []
  if (service !== undefined && Number(count) <= MAX_REPLICAS) return [service, Number(count)]
  throw new CommandError(
    'usage',
    `${text}: expected SERVICE=NUMBER, such as web=3, with at most ${MAX_REPLICAS}`,
  )
}

type Flags = Readonly<Record<string, unknown>>

/** The error if a flag of `first` and one of `second` are both set. */
export const findBadCombination = (first: Flags, second: Flags): CommandError | undefined => {
  const [one, other] = [first, second].map((flags) =>
    Object.keys(flags).find((flag) => flags[flag]),
  )
  if (!one || !other) return undefined
  return new CommandError('usage', `${one} cannot be combined with ${other}`)
}

export const refuseCombination = (first: Flags, second: Flags): void => {
  const error = findBadCombination(first, second)
  if (error) throw error
}
