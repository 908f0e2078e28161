// Checks `x-serfnode.members` and `x-serfnode.primary`, and converts them to the form that hosts store.

import { hasFixedAddress } from '../service/networking.ts'
import type { ServiceSpec } from '../service/service-spec.ts'
import type { ComposeProject, ComposeService } from './model.ts'
import { type Finding, findIf } from './parse/context.ts'
import { splitCheckTarget } from './parse/members.ts'
import { hasFolder, replicaCount } from './placement.ts'
import { isReplicated, mountsShare } from './replicated-volumes.ts'
import { listVolumeKeys } from './standby.ts'

export const withMembers = (service: ComposeService, spec: ServiceSpec): ServiceSpec => {
  const { members, primary } = service['x-serfnode'] ?? {}
  const checked = { ...spec, ...(primary && { primary: splitCheckTarget(primary.http) }) }
  if (!members) return checked
  return {
    ...checked,
    members: { ...(members !== true && members), volumes: [...new Set(spec.placement.volumes)] },
    placement: { ...spec.placement, volumes: [], most_per_host: 1 },
    in_place: true,
  }
}

/** The paths of the findings are relative to the service. */
export const findMemberConflicts = (
  service: ComposeService,
  project: ComposeProject,
): Finding[] => {
  const { members, primary } = service['x-serfnode'] ?? {}
  const at = (key: string, messages: readonly Conflict[]): Finding[] =>
    messages.flatMap((message) => findIf(message, ['x-serfnode', key], message || ''))
  return [
    ...(members ? at('members', listMemberConflicts(service, project)) : []),
    ...(primary ? at('primary', listPrimaryConflicts(service)) : []),
  ]
}

type Conflict = string | false | undefined

const listMemberConflicts = (service: ComposeService, project: ComposeProject): Conflict[] => {
  const { autoscale, schedule, on_cut } = service['x-serfnode'] ?? {}
  const keys = listVolumeKeys(service)
  const excluded = {
    autoscale,
    schedule,
    'on_cut: majority': on_cut === 'majority',
    'mode: global': service.deploy?.mode === 'global',
    container_name: service.container_name,
    network_mode: service.network_mode,
    volumes_from: service.volumes_from,
    'a fixed address': hasFixedAddresses(service),
  }
  return [
    keys.length === 0 && 'needs a named volume, of which each member gets its own',
    ...Object.entries(excluded).map(([key, value]) => Boolean(value) && cannotCombine(key)),
    hasFolder(service) &&
      'a writable folder would tie all members to one host; mount it with :ro, or use a named volume',
    ...keys.map((key) => findVolumeConflict(key, service, project)),
  ]
}

const findVolumeConflict = (
  key: string,
  service: ComposeService,
  { services, volumes }: ComposeProject,
): Conflict => {
  const volume = volumes?.[key]
  if (volume?.['x-serfnode']?.standby)
    return `the members copy their data themselves; remove standby from the volume ${key}`
  if (volume?.external || volume?.driver_opts?.['device'] !== undefined)
    return `each member gets its own ${key}, so that volume cannot be external or name a device`
  const other = Object.keys(services).find(
    (name) => services[name] !== service && listVolumeKeys(services[name] ?? {}).includes(key),
  )
  return other && `each member gets its own ${key}, so ${other} cannot mount that volume too`
}

/** Only a virtual address can follow the primary. */
const listPrimaryConflicts = (service: ComposeService): Conflict[] =>
  Object.entries({
    'endpoint_mode: dnsrr': service.deploy?.endpoint_mode === 'dnsrr',
    'mode: global': service.deploy?.mode === 'global',
    schedule: service['x-serfnode']?.schedule,
    network_mode: service.network_mode,
    'a fixed address': hasFixedAddresses(service),
  }).map(([key, value]) => Boolean(value) && cannotCombine(key))

const cannotCombine = (key: string): string => `cannot be combined with ${key}; keep one`

const hasFixedAddresses = ({ networks = {} }: ComposeService): boolean =>
  Object.values(networks).some((options) => options && hasFixedAddress(options))

const SWARM_TEMPLATE = /\{\{-?\s*\.(Task|Node)\./

const USE_MEMBERS =
  'for a volume, a host and a name for each replica, set x-serfnode.members; see docs/reference/members.md'

const DROP_TEMPLATE =
  'remove it: each member has its own volumes, and its container has the variable SERFNODE_MEMBER_NUMBER'

/** What gives each replica its own data or identity in Swarm, and has no such effect here. */
export const findSwarmMembers = (service: ComposeService, project: ComposeProject): Finding[] => {
  const templated = [
    ...(SWARM_TEMPLATE.test(service.hostname ?? '') ? [['hostname']] : []),
    ...Object.entries(service.environment ?? {}).flatMap(([name, value]) =>
      SWARM_TEMPLATE.test(value ?? '') ? [['environment', name]] : [],
    ),
    ...(service.volumes ?? []).flatMap(({ source = '' }) =>
      SWARM_TEMPLATE.test(project.volumes?.[source]?.name ?? source) ? [['volumes']] : [],
    ),
  ]
  const hasMembers = Boolean(service['x-serfnode']?.members)
  const [shared] = hasMembers
    ? []
    : listVolumeKeys(service).filter(
        (source) =>
          !isReplicated(project, source) &&
          !mountsShare(project, { type: 'volume', source, target: '' }),
      )
  const perHost = service.deploy?.placement?.max_replicas_per_node || Number.POSITIVE_INFINITY
  return [
    ...templated.map((path) => ({
      path,
      message: `Swarm's templates, such as {{.Task.Slot}}, are not filled in; ${hasMembers ? DROP_TEMPLATE : USE_MEMBERS}`,
    })),
    ...findIf(
      shared && perHost < replicaCount(service) && service.deploy?.mode !== 'global',
      ['deploy', 'placement', 'max_replicas_per_node'],
      `the replicas share the volume ${shared}, so all must run on its host; ${USE_MEMBERS}`,
    ),
  ]
}
