// Derives the Compose half of the catalog from a host's view of the cluster.

import { isIP } from 'node:net'
import type {
  CatalogHost,
  CatalogReplica,
  CatalogService,
  ReplicaHealth,
  ReplicaListing,
} from '../cluster/catalog/replicas/schema.ts'
import { NODES, replicaKeyOfId, splitServiceKey } from '../lib/replica-key.ts'
import { formatAdvice } from '../lib/steps.ts'
import type { ContainerEndpoint } from '../network/topology/topology.ts'
import type { ReplicaReport } from '../runtime/replicas/replica-report.ts'
import { toCatalogPorts } from '../scheduler/catalog-ports.ts'
import { hasAnnouncedLeave } from '../scheduler/departed-hosts.ts'
import { isDown } from '../scheduler/liveness.ts'
import { isOpenToAll } from '../scheduler/migrations/open-services.ts'
import { findLineage, historyOf } from '../scheduler/releases/lineage.ts'
import { groupByService, type Slot } from '../scheduler/slots.ts'
import type { ServiceRecord } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { routedAttachments } from '../spec/service/networking.ts'
import { isOneOffSpec, type ServiceSpec } from '../spec/service/service-spec.ts'
import { CRASH_LOOP, taskState, UNKNOWN } from '../spec/task/task-state.ts'
import { deriveReplicaState, trustSuspectHost } from './replica-state.ts'
import { nameAmong } from './text/release-id.ts'

/** By member name. */
type MemberAddresses = ReadonlyMap<string, string>

type ListingContext = {
  view: ClusterView
  hosts: readonly CatalogHost[]
  /** By host id and replica key. */
  endpoints: ReadonlyMap<string, readonly ContainerEndpoint[]>
}

const MAX_REASON_LENGTH = 200

export const toReplicaListing = (view: ClusterView, addresses: MemberAddresses): ReplicaListing => {
  const slots = groupByService(view.slots)
  const services = [...view.state.services].filter(
    ([, { spec, deleting }]) => !deleting && !isOneOffSpec(spec),
  )
  const context = { view, hosts: toHosts(view, addresses), endpoints: groupEndpoints(view) }
  return {
    hosts: context.hosts,
    services: services.map(([id, service]) => ({
      ...toService(id, service.spec),
      wanted: slots.get(id)?.length ?? 0,
      ...findEndedRelease(id, service, view),
    })),
    replicas: services.flatMap(([id]) =>
      (slots.get(id) ?? []).map((slot) => toReplica(slot, context)),
    ),
  }
}

const toHosts = ({ state, liveness }: ClusterView, addresses: MemberAddresses): CatalogHost[] =>
  [...state.hosts].map(([id, { name, member, proxyPort }]) => {
    const address = addresses.get(member)
    const absence = hasAnnouncedLeave(state, id) ? 'left' : 'lost'
    return {
      id,
      name,
      member,
      state: isDown(liveness.get(id)) ? absence : 'up',
      ...(address && isIP(address) !== 0 && { address }),
      ...(proxyPort && { proxy_port: proxyPort }),
    }
  })

const toService = (id: string, spec: ServiceSpec): Omit<CatalogService, 'wanted'> => {
  const [project, name] = splitServiceKey(id)
  const attachments = routedAttachments(spec.networking).sort(
    (a, b) => Number(b.is_default) - Number(a.is_default),
  )
  const aliases = spec.networking?.attachments.flatMap((each) => each.aliases) ?? spec.aliases
  return {
    id,
    project,
    name,
    aliases: [...new Set(aliases)].filter((alias) => /^\w[\w.-]{0,127}$/.test(alias)),
    networks: attachments.map(({ network }) => network.name),
    exported: spec.networking
      ? isOpenToAll(spec) || (attachments.length > 0 && (spec.reachable_from ?? []).includes(NODES))
      : spec.host.NetworkMode === undefined,
    ports: toCatalogPorts(spec),
    labels: Object.fromEntries(
      Object.entries(spec.container.Labels ?? {}).map(([key, value]) => [key, `${value}`]),
    ),
  }
}

const findEndedRelease = (
  serviceKey: string,
  service: ServiceRecord,
  { state }: ClusterView,
): Pick<CatalogService, 'release'> => {
  const { releases } = historyOf(state, serviceKey)
  const ended = findLineage(releases, service).findLast(({ outcome }) => outcome !== undefined)
  if (!ended?.outcome) return {}
  const { id, number, at, rollbackTo } = ended
  const isUsersRollback = rollbackTo !== undefined && ended.outcome === 'deployed'
  const outcome = isUsersRollback ? 'rolled-back' : ended.outcome
  const reason = isUsersRollback ? `a user returned to release ${rollbackTo}` : ended.reason
  const name = nameAmong(ended, releases)
  return {
    release: {
      id,
      number,
      ...(name !== `${number}` && { name }),
      outcome,
      ...(at && { at }),
      ...(reason && { reason }),
    },
  }
}

const groupEndpoints = ({ state }: ClusterView): ListingContext['endpoints'] => {
  const groups = new Map<string, ContainerEndpoint[]>()
  for (const [hostId, { network }] of state.hosts) {
    for (const endpoint of network?.endpoints ?? []) {
      const key = `${hostId} ${replicaKeyOfId(endpoint.id)}`
      groups.set(key, [...(groups.get(key) ?? []), endpoint])
    }
  }
  return groups
}

const toReplica = (slot: Slot, context: ListingContext): CatalogReplica => {
  const { serviceKey, number, globalHost, owner, run } = slot
  const instance = globalHost
    ? `${number}-${globalHost.replace(/\W/g, '').slice(0, 8)}`
    : `${number}`
  const host = context.hosts.find(({ id }) => id === (owner?.host ?? run?.host))
  return {
    id: `${serviceKey}/${instance}`,
    service: serviceKey,
    number,
    instance,
    ...(host && { host: host.id }),
    ...toCondition(slot, host, context.view),
    addresses: host ? findAddresses(slot, host, context) : {},
  }
}

type Condition = Pick<CatalogReplica, 'health' | 'reason' | 'run' | 'since'>

const toCondition = (slot: Slot, host: CatalogHost | undefined, view: ClusterView): Condition => {
  const replica = deriveReplicaState(slot, view.liveness)
  if (host && host.state !== 'up' && replica.report?.status.state !== 'done')
    return { health: 'unknown', reason: `its host ${host.name} does not answer` }
  const report = trustSuspectHost(replica)
  const { blocked = '', steps } = slot
  if (!report) return { health: 'waiting', ...withReason(formatAdvice({ text: blocked, steps })) }
  // The container of the old version does the work until the new one is ready.
  const { version, status } = report.predecessor ?? report
  const health = toHealth(report)
  const waitsFor = status.waiting_for && `waiting for ${status.waiting_for.join(', ')}`
  return {
    health,
    ...(health !== 'ready' && withReason(status.health?.output ?? waitsFor ?? status.last_reason)),
    run: `${version}.${status.restarts ?? 0}`,
    since: Date.parse(status.since) || 0,
  }
}

const withReason = (text: string | undefined): Pick<Condition, 'reason'> =>
  text ? { reason: text.slice(0, MAX_REASON_LENGTH) } : {}

const HEALTH_BY_STATE: Readonly<Record<string, ReplicaHealth>> = {
  [CRASH_LOOP]: 'crash-loop',
  [UNKNOWN]: 'unknown',
  unhealthy: 'unhealthy',
  waiting: 'waiting',
  pulling: 'waiting',
  starting: 'starting',
  running: 'starting',
  done: 'done',
}

const toHealth = ({ predecessor, status, serves, wasReady }: ReplicaReport): ReplicaHealth => {
  const current = predecessor?.status ?? status
  const state = taskState(current)
  // The container is still being created or started.
  if (state === 'starting' && current.state !== 'running' && !serves) return 'waiting'
  const isServing = serves === 'ready' || (serves === 'runs' && wasReady === true)
  if (isServing && state !== CRASH_LOOP && state !== UNKNOWN) return 'ready'
  return Object.hasOwn(HEALTH_BY_STATE, state) ? (HEALTH_BY_STATE[state] ?? 'stopped') : 'stopped'
}

/** During an update a replica has two containers. */
const STATE_ORDER: readonly ContainerEndpoint['state'][] = [
  'ready',
  'running',
  'draining',
  'reserved',
]

const findAddresses = (
  { key, service }: Slot,
  host: CatalogHost,
  { endpoints }: ListingContext,
): CatalogReplica['addresses'] => {
  if (service.spec.host.NetworkMode === 'host') return host.address ? { host: host.address } : {}
  const [best] = [...(endpoints.get(`${host.id} ${key}`) ?? [])].sort(
    (a, b) => STATE_ORDER.indexOf(a.state) - STATE_ORDER.indexOf(b.state),
  )
  return Object.fromEntries(
    Object.entries(best?.addresses ?? {}).map(([network, { ipv4 }]) => [network, ipv4]),
  )
}
