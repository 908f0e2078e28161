// Gives each job of an `up` a new run, and binds each of its replicas to a host. Only a schedule
// does that too, so no failover, drain, rebalance or rollback can start a job.

import { stableHash } from '../../lib/hash.ts'
import { isJob, type ServiceSpec } from '../../spec/service/service-spec.ts'
import { NO_QUORUM, placeReplicas } from '../choose-host.ts'
import { isBoundByQuorum } from '../groups/namespace-groups.ts'
import { withoutUnfitJobClaims } from '../health/job-claims.ts'
import { isDown, type LivenessMap, quorumMargin } from '../liveness.ts'
import type { Slot } from '../slots.ts'
import { type ClusterState, hostName, type RunBinding, type ServiceEdit } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { NO_RUN } from './scheduled-runs.ts'

/** `nonce` must differ for each `up` on this host. */
export const bindRuns = (
  edits: readonly ServiceEdit[],
  view: ClusterView,
  nonce: string,
): readonly ServiceEdit[] => {
  if (!edits.some(([, { spec }]) => isJob(spec))) return edits
  const planned = edits.map((edit) => joinCurrentRun(edit, view))
  // A job that has no run yet is placed like any service, together with those that share its data.
  const services = new Map(view.state.services)
  for (const [serviceKey, service] of planned) {
    services.set(serviceKey, { ...service, versionVector: {} })
  }
  const state = withoutUnfitJobClaims({ ...view.state, services }, view.slots)
  const slots = placeReplicas(state, view.liveness)
  return planned.map(([serviceKey, service]) => {
    if (!isJob(service.spec) || service.run) return [serviceKey, service]
    const bindings = slots
      .filter((slot) => slot.serviceKey === serviceKey)
      .map((slot) => findUnknownBinding(slot, view) ?? toBinding(slot, state, view.liveness))
    const id = stableHash([view.self, nonce, serviceKey])
    return [serviceKey, { ...service, run: { id, bindings } }]
  })
}

/** Where a new run of a scheduled job would go now. Undefined if it is scaled to 0. */
export const placeScheduledRun = (
  serviceKey: string,
  view: ClusterView,
): { slot: Slot; binding: RunBinding } | undefined => {
  const current = view.state.services.get(serviceKey)
  if (!current) return undefined
  const { run: _, ...service } = current
  const services = new Map(view.state.services).set(serviceKey, service)
  const state = withoutUnfitJobClaims({ ...view.state, services }, view.slots)
  const slot = placeReplicas(state, view.liveness).find((each) => each.serviceKey === serviceKey)
  return slot && { slot, binding: toBinding(slot, state, view.liveness) }
}

/** As in Compose, `up` waits for an unchanged job that is running, and `create` leaves one alone. */
const joinCurrentRun = (edit: ServiceEdit, { state, slots }: ClusterView): ServiceEdit => {
  const mayBeRunning = (slot: Slot): boolean =>
    slot.run?.state === 'running' || isOnUnreachableHost(slot, state)
  const [serviceKey, service] = edit
  if (service.spec.schedule) return [serviceKey, { ...service, run: NO_RUN }]
  const { no_start, ...spec } = service.spec
  const run = state.services.get(serviceKey)?.run
  const current = slots.filter((slot) => slot.serviceKey === serviceKey)
  const joins =
    isUnchangedJob(spec, current) &&
    current.every((slot) => (no_start ? slot.run?.record : mayBeRunning(slot)))
  return run && joins ? [serviceKey, { ...service, spec, run }] : edit
}

const isUnchangedJob = (spec: ServiceSpec, current: readonly Slot[]): boolean =>
  isJob(spec) &&
  current[0]?.service.spec.version === spec.version &&
  (spec.placement.is_global || current.length === spec.replicas)

/** The run may have begun there, whether or not this host has heard of it. */
const isOnUnreachableHost = ({ run, globalHost }: Slot, { hosts }: ClusterState): boolean =>
  run?.state === 'unknown' && !globalHost && hosts.has(run.host ?? '')

/** The next run goes to the host that may still have the last one, which ends that one first. */
const findUnknownBinding = (
  { key }: Slot,
  { state, slots }: ClusterView,
): RunBinding | undefined => {
  const { run } = slots.find((slot) => slot.key === key && isOnUnreachableHost(slot, state)) ?? {}
  if (!run?.host) return undefined
  return { number: run.number, host: run.host, reason: 'its last run may not have ended there' }
}

const toBinding = (slot: Slot, state: ClusterState, liveness: LivenessMap): RunBinding => {
  const { number, target, owner, blocked, steps } = slot
  // A bound run is not given up with the quorum, and the larger side may start its own.
  if (isBoundByQuorum(slot) && !slot.globalHost && quorumMargin(liveness) < 0) {
    return { number, reason: NO_QUORUM }
  }
  if (target) return { number, ...target }
  const unplaced = (reason: string): RunBinding => ({ number, reason, ...(steps && { steps }) })
  if (!owner) return unplaced(blocked ?? 'no host that fits was ready')
  if (isDown(liveness.get(owner.host))) {
    const name = hostName(state, owner.host)
    return unplaced(blocked ?? `waits for ${name}, which is unreachable and may still run it`)
  }
  // Like any replica, it stays on a drained host while no other host can take it.
  return blocked !== undefined && owner.eviction?.code !== 'drained'
    ? unplaced(blocked)
    : { number, host: owner.host, reason: owner.claim.reason }
}
