// The response of `GET /v1/hosts`: which replica runs where, and why. Field names and the values of
// `state` are part of the HTTP API.

import type { InferReadonly } from '../lib/described-schemas.ts'
import { replicaKeyOfId, splitServiceKey } from '../lib/replica-key.ts'
import { formatAdvice } from '../lib/steps.ts'
import { type ClusterNetwork, clusterNetworks } from '../scheduler/addresses/cluster-networks.ts'
import { listSlowDrains } from '../scheduler/addresses/drains.ts'
import { hasAnnouncedLeave } from '../scheduler/departed-hosts.ts'
import { createDependencyChecker } from '../scheduler/dependencies.ts'
import { describeUnattendedHost } from '../scheduler/fencing.ts'
import { checkGroupConstraints } from '../scheduler/groups/namespace-groups.ts'
import { isDegraded, listHealthWarnings } from '../scheduler/health/host-health.ts'
import { checkRejection } from '../scheduler/health/rejections.ts'
import { explainHeldByData } from '../scheduler/held-by-data.ts'
import { isRemovedHost, REMOVED_HOST_MESSAGE } from '../scheduler/host-removal.ts'
import type { RunStatus } from '../scheduler/jobs/run-status.ts'
import { isDown } from '../scheduler/liveness.ts'
import type { Slot } from '../scheduler/slots.ts'
import type { HostRecord } from '../scheduler/state.ts'
import { type ClusterView, isWorking } from '../scheduler/view.ts'
import { HOST_BINDING_OPTION } from '../spec/service/host-ports.ts'
import { advertisedCapabilities } from '../spec/versions/capabilities.ts'
import { describeOldHosts, isOldHost, VERSION_LABEL } from '../spec/versions/version-floor.ts'
import { toCustodyView } from './custody-view.ts'
import { toMemberFields } from './member-view.ts'
import { toAutoscalerViews, toJobViews } from './policy-views.ts'
import { type DetailsContext, toReplicaDetails } from './replica-details.ts'
import { deriveReplicaState } from './replica-state.ts'
import type { HostSchema, PlacementSchema, ReplicaSchema } from './schema/placement.ts'
import type { ServiceView } from './service-view.ts'
import { toVolumeViews } from './volume-view.ts'

export type HostView = InferReadonly<typeof HostSchema>

export type ReplicaView = InferReadonly<typeof ReplicaSchema>

/** A Compose network that spans the hosts. */
export type NetworkView = NonNullable<PlacementView['networks']>[number]

export type PlacementView = Omit<InferReadonly<typeof PlacementSchema>, 'problems'>

const NOTICE_TTL_MS = 24 * 3_600_000

/** `clock` is in Unix ms. `services` supplies the ports that are open on this host. */
export const toPlacementView = (
  view: ClusterView,
  clock: number,
  services: readonly ServiceView[] = [],
): PlacementView => ({
  self: view.self,
  ...(isRemovedHost(view.state, view.self) && { excluded: REMOVED_HOST_MESSAGE }),
  hosts: [...view.state.hosts]
    .map(([id, host]) => toHostView(id, host, view))
    .sort((a, b) => (a.name < b.name ? -1 : 1)),
  replicas: toReplicaViews({ view, services, dependencies: createDependencyChecker(view) }),
  networks: [...clusterNetworks(view.state.services).values()].map(toNetworkView),
  volumes: toVolumeViews(view.state),
  jobs: toJobViews(view),
  autoscalers: toAutoscalerViews(view),
  custody: toCustodyView(view.state),
  notices: currentNotices(view, clock),
})

/** The last day's notices about services that still exist. */
export const currentNotices = ({ state }: ClusterView, clock: number): PlacementView['notices'] =>
  [...state.notices].flatMap(([key, { text, at }]) => {
    const serviceKey = key.slice(key.indexOf('/') + 1)
    const isCurrent = at > clock - NOTICE_TTL_MS && state.services.has(serviceKey)
    return isCurrent ? { text, time: new Date(at).toISOString() } : []
  })

const toHostView = (id: string, host: HostRecord, view: ClusterView): HostView => {
  const isUp = view.liveness.get(id) === 'up'
  const state = toHostState(id, host, view)
  const version = host.engineLabels[VERSION_LABEL]
  return {
    id,
    name: host.name,
    member: host.member,
    ...(version !== undefined && { version }),
    labels: view.state.hostSpecs.get(id)?.labels ?? {},
    capabilities: advertisedCapabilities(host.engineLabels),
    state,
    ...(state !== 'drained' && view.state.hostSpecs.get(id)?.isDrained && { drained: true }),
    ...(isUp && host.diskWarnings && { disk_warnings: host.diskWarnings }),
    ...(isUp && host.overload !== undefined && { overload: host.overload }),
    ...(isUp && host.unreachedHosts && { unreached: host.unreachedHosts }),
    ...(!isUp && hasAnnouncedLeave(view.state, id) && { left: true }),
    replicas: isUp ? Object.values(host.claims).filter(({ replaces }) => !replaces).length : 0,
    fetching: isUp ? host.fetching : [],
    warnings: findWarnings(id, host, view),
  }
}

const findWarnings = (id: string, host: HostRecord, view: ClusterView): string[] => {
  const { state, liveness } = view
  if (isRemovedHost(state, id)) return [REMOVED_HOST_MESSAGE]
  if (isOldHost(host) && liveness.get(id) !== 'left')
    return [formatAdvice(describeOldHosts([host.name]))]
  if (liveness.get(id) === 'unattended') return [describeUnattendedHost(host.name)]
  return liveness.get(id) === 'up'
    ? [...listRecordedWarnings(host), ...describeSlowDrains(host, view)]
    : []
}

const describeSlowDrains = (host: HostRecord, view: ClusterView): string[] =>
  listSlowDrains(view, host).map(
    ({ replicaId, awaited }) =>
      `an old container of ${replicaKeyOfId(replicaId)} waits for the router of ${awaited.join(', ')} to stop sending it requests`,
  )

const listRecordedWarnings = ({
  ports,
  network,
  warnings = [],
  ...health
}: HostRecord): string[] => [
  ...listHealthWarnings(health),
  ...warnings,
  ...Object.entries(ports).flatMap(([project, { error }]) =>
    error === undefined ? [] : `the ports of ${project} are not open: ${error}`,
  ),
  ...(network?.problems ?? []),
]

const toHostState = (id: string, host: HostRecord, view: ClusterView): HostView['state'] => {
  const liveness = view.liveness.get(id)
  if (liveness !== 'up') return isDown(liveness) ? 'gone' : 'missing'
  if (isDegraded(view.state, id)) return 'degraded'
  if (view.state.hostSpecs.get(id)?.isDrained) return 'drained'
  return host.isSyncing ? 'starting' : 'up'
}

const toReplicaViews = (context: DetailsContext): ReplicaView[] =>
  context.view.slots.map((slot) => toReplicaView(slot, context))

const toReplicaView = (slot: Slot, context: DetailsContext): ReplicaView => {
  const { state, liveness } = context.view
  const { serviceKey, number, globalHost, owner, target, claimants, run } = slot
  const [project, service] = splitServiceKey(serviceKey)
  const { report, isReady = false } = target ? {} : deriveReplicaState(slot, liveness)
  const unfit = findUnfitHosts(slot, context.view)
  const stuck = slot.blocked ?? explainHeldByData(slot, state)
  const isMigration =
    claimants.filter(({ host }) => isWorking({ state, liveness }, host)).length > 1
  const isPlaced = owner?.claim.phase === 'active' && owner.eviction === undefined
  return {
    project,
    service,
    number,
    unfit,
    ...(globalHost && { only: globalHost }),
    ...describeLocation(slot),
    ready: isReady,
    moving: !run && (isMigration || (stuck === undefined && !isPlaced)),
    ...(stuck !== undefined && { stuck, stuck_code: slot.blocked ? 'other' : 'held-by-data' }),
    ...(slot.steps && { steps: slot.steps }),
    ...(report && { status: report.status }),
    ...(run && { run: toRunView(run) }),
    ...toMemberFields(slot, context.view),
    ...toReplicaDetails(slot, report, context),
  }
}

const toRunView = ({ id, state, record }: RunStatus): NonNullable<ReplicaView['run']> => ({
  id,
  state,
  ...(record?.exitCode !== undefined && { exit_code: record.exitCode }),
})

const describeLocation = ({
  target,
  owner,
  run,
}: Slot): Pick<ReplicaView, 'host' | 'why' | 'since'> => {
  if (target) return { host: target.host, why: target.reason }
  if (!owner) return run?.host ? { host: run.host, why: run.reason } : {}
  const { reason, claimedAt } = owner.claim
  return { host: owner.host, why: reason, since: new Date(claimedAt).toJSON() }
}

const findUnfitHosts = (slot: Slot, { state, slots }: ClusterView): Record<string, string> => {
  const unfit: Record<string, string> = {}
  for (const { serviceKey, number, owner } of slot.service.spec.members ? slots : [])
    if (owner && serviceKey === slot.serviceKey && number !== slot.number)
      unfit[owner.host] = 'has another member'
  for (const id of state.hosts.keys()) {
    const reason = checkGroupConstraints(slot, id, state) ?? checkRejection(slot, id, state)
    if (reason !== undefined) unfit[id] = reason
  }
  return unfit
}

const toNetworkView = ({ name, layout, definition }: ClusterNetwork): NetworkView => {
  const binding = definition.options[HOST_BINDING_OPTION]
  return {
    name,
    subnet: layout.subnet,
    internal: definition.internal,
    ...(binding !== undefined && { host_binding_ipv4: binding }),
  }
}
