// Checks what no single value shows: references to services and resources, and keys that contradict
// each other. Compose refuses the same, except for what is in `x-serfnode`.

import { sharedService } from '../keys/key.ts'
import type { KeyPath } from './compose-value.ts'
import { findMemberConflicts, findSwarmMembers } from './members.ts'
import type { ComposeProject, ComposeService } from './model.ts'
import { type Finding, findIf } from './parse/context.ts'
import { replicaCount } from './placement.ts'
import { findDatabaseMistakes } from './postgres-recipe.ts'
import { findReplicationConflicts } from './replicated-volumes.ts'
import { findStandbyObstacle } from './standby.ts'

type Services = ComposeProject['services']

/** A harmless one deserves only a warning. */
type Inconsistency = Finding & { isHarmless?: boolean }

/** The paths of its findings are relative to the service. */
type Rule = (
  service: ComposeService,
  context: { name: string; project: ComposeProject; all: Services },
) => Inconsistency[]

/** `project` has the enabled services and all declared resources; `all` has every service. */
export const findInconsistencies = (project: ComposeProject, all: Services): Inconsistency[] => {
  const cycle = findCycle(all)
  const findings = Object.entries(project.services).flatMap(([name, service]) =>
    RULES.flatMap((rule) => rule(service, { name, project, all })).map((finding) => ({
      ...finding,
      path: ['services', name, ...finding.path],
    })),
  )
  if (!cycle) return findings
  const message = `dependency cycle: ${cycle.join(' -> ')}`
  return [{ path: ['services', cycle[0] ?? ''], message }, ...findings]
}

export type ResourceKind = 'networks' | 'volumes' | 'configs' | 'secrets' | 'models'

type Reference = { kind: ResourceKind; key: string; path: KeyPath }

/** The top-level resources that a service uses. */
export const listReferences = (service: ComposeService): Reference[] => {
  const { networks = {}, volumes = [], configs = [], secrets = [], models = {}, build } = service
  const to = (kind: ResourceKind, keys: readonly string[], path: KeyPath = [kind]): Reference[] =>
    keys.map((key) => ({ kind, key, path }))
  const sources = (entries: readonly { source?: string }[]): string[] =>
    entries.flatMap(({ source }) => source ?? [])
  return [
    ...to('networks', Object.keys(networks)),
    ...to('volumes', sources(volumes.filter(({ type }) => type === 'volume'))),
    ...to('configs', sources(configs)),
    ...to('secrets', sources(secrets)),
    ...to('secrets', sources(build?.secrets ?? []), ['build', 'secrets']),
    ...(service['x-serfnode']?.ingress ?? []).flatMap(
      ({ basic_auth = [], certificate = [] }, index) =>
        to('secrets', [basic_auth, certificate].flat(), ['x-serfnode', 'ingress', `${index}`]),
    ),
    ...to('models', Object.keys(models)),
  ]
}

const hasImage: Rule = ({ image, build, provider }) =>
  findIf(!image && !build && !provider, [], 'expected image or build')

const resourcesExist: Rule = (service, { project }) =>
  listReferences(service).flatMap(({ kind, key, path }) =>
    findIf(
      !Object.hasOwn(project[kind] ?? {}, key),
      path,
      `${key} is not defined in the top-level ${kind}`,
    ),
  )

const dependenciesExist: Rule = (service, { project, all }) =>
  Object.entries(service.depends_on ?? {}).flatMap(([other, { required }]): Inconsistency[] => {
    const path = [dependencyKey(service, other)]
    if (!Object.hasOwn(all, other))
      return [{ path, message: `${other} is not a service of this project`, isHarmless: !required }]
    const isMissing = required && !Object.hasOwn(project.services, other)
    return findIf(isMissing, path, `${other} is in a profile that is not enabled`)
  })

/** The key that names the dependency `other`. */
const dependencyKey = (service: ComposeService, other: string): string =>
  (['network_mode', 'pid', 'ipc'] as const).find((key) => sharedService(service[key]) === other) ??
  (service.links?.some((link) => link.split(':')[0] === other) ? 'links' : 'depends_on')

const agreesWithDeploy: Rule = (service) => {
  const { replicas, resources: { limits, reservations } = {} } = service.deploy ?? {}
  const pairs = [
    ['scale', 'replicas', replicas],
    ['mem_limit', 'resources.limits.memory', limits?.memory],
    ['mem_reservation', 'resources.reservations.memory', reservations?.memory],
    ['cpus', 'resources.limits.cpus', limits?.cpus],
    ['pids_limit', 'resources.limits.pids', limits?.pids],
  ] as const
  return pairs.flatMap(([key, deployKey, value]) => {
    const differs = service[key] !== undefined && value !== undefined && service[key] !== value
    return findIf(differs, [key], `differs from deploy.${deployKey}; keep one`)
  })
}

const hasOneNetworkSetting: Rule = ({ network_mode, networks }) =>
  findIf(network_mode && networks, ['network_mode'], 'cannot be combined with networks; keep one')

const mountTargetsDiffer: Rule = ({ tmpfs = [], volumes = [] }) =>
  tmpfs.flatMap((entry, index) => {
    const [path] = entry.split(':')
    const isTaken = volumes.some(({ target }) => target === path)
    return findIf(isTaken, ['tmpfs', `${index}`], `volumes also has a mount at ${path}; keep one`)
  })

const devicesAreChosenOneWay: Rule = ({ gpus = [], deploy }) => {
  const lists = [
    ['gpus', gpus],
    ['deploy.resources.reservations.devices', deploy?.resources?.reservations?.devices ?? []],
  ] as const
  return lists.flatMap(([key, requests]) =>
    requests.flatMap(({ count, device_ids }, index) =>
      findIf(
        count !== undefined && device_ids?.length,
        [...key.split('.'), `${index}`],
        'has count and device_ids; keep one',
      ),
    ),
  )
}

const buildsItsPlatform: Rule = ({ platform, build }) =>
  findIf(
    platform && build?.platforms && !build.platforms.includes(platform),
    ['build', 'platforms'],
    `must include ${platform}, the platform of the service`,
  )

const buildContextsExist: Rule = ({ build }, { all }) =>
  Object.values(build?.additional_contexts ?? {}).flatMap((context) => {
    const [, other] = /^service:(.*)$/.exec(context) ?? []
    const message = `${other} is not a service with build`
    return findIf(
      other !== undefined && !all[other]?.build,
      ['build', 'additional_contexts'],
      message,
    )
  })

const scheduleRunsOnce: Rule = (service) => {
  const { schedule, autoscale } = service['x-serfnode'] ?? {}
  return findIf(
    schedule && (autoscale || replicaCount(service) > 1 || service.deploy?.mode === 'global'),
    ['x-serfnode', 'schedule'],
    'a scheduled job runs once in the cluster, so it cannot have several replicas, mode: global or autoscale',
  )
}

const awaitsNoSchedule: Rule = (service, { all }) =>
  Object.keys(service.depends_on ?? {}).flatMap((other) =>
    findIf(
      all[other]?.['x-serfnode']?.schedule,
      [dependencyKey(service, other)],
      `${other} runs only by its schedule, so no service can depend on it`,
    ),
  )

const canUseStandby: Rule = (service, { project }) => {
  const obstacle = findStandbyObstacle(project, service)
  return obstacle ? [{ path: ['volumes'], message: obstacle.text, steps: obstacle.steps }] : []
}

const canHaveMembers: Rule = (service, { project }) => [
  ...findMemberConflicts(service, project),
  ...findSwarmMembers(service, project).map((finding) => ({ ...finding, isHarmless: true })),
]

const RULES: readonly Rule[] = [
  hasImage,
  resourcesExist,
  dependenciesExist,
  agreesWithDeploy,
  hasOneNetworkSetting,
  mountTargetsDiffer,
  devicesAreChosenOneWay,
  buildsItsPlatform,
  buildContextsExist,
  scheduleRunsOnce,
  awaitsNoSchedule,
  canUseStandby,
  canHaveMembers,
  (service, { project, all }) => findReplicationConflicts(service, project, all),
  findDatabaseMistakes,
]

/** Finds a cycle in `depends_on`. The first name is repeated at the end. */
const findCycle = (services: Services): string[] | undefined => {
  const visited = new Set<string>()
  const visit = (name: string, stack: readonly string[]): string[] | undefined => {
    if (stack.includes(name)) return [...stack.slice(stack.indexOf(name)), name]
    if (visited.has(name)) return undefined
    for (const next of Object.keys(services[name]?.depends_on ?? {})) {
      const cycle = visit(next, [...stack, name])
      if (cycle) return cycle
    }
    visited.add(name)
    return undefined
  }
  for (const name of Object.keys(services)) {
    const cycle = visit(name, [])
    if (cycle) return cycle
  }
  return undefined
}
