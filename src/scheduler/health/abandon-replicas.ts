// A degraded host itself releases the replicas that should start elsewhere. Hosts of every release
// understand that, and the containers are removed, not restarted, when its engine is back.
import { placeReplicas } from '../choose-host.ts'
import { isBoundByQuorum, isHeldByData } from '../groups/namespace-groups.ts'
import { currentReport, isAtRest, type Slot } from '../slots.ts'
import type { ClusterState, HostRecord } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { hasLastingFault, isStalled, mayOverlap } from './stalled-replicas.ts'

/** The keys of the replicas to release: those that this host fails, and another one would take. */
export const findAbandonedReplicas = (view: ClusterView): Set<string> => {
  const { self, state, liveness, slots } = view
  const host = state.hosts.get(self)
  if (!host?.engineFault) return new Set()
  const movable = slots.filter((slot) => slot.owner?.host === self && mayFailOver(slot))
  const leaving = movable.filter((slot) => {
    const unit = slot.group ? movable.filter(({ group }) => group === slot.group) : [slot]
    return unit.some((each) => isOwnerStalled(each, state)) || missesUpdate(unit, view)
  })
  const keys = new Set(leaving.map(({ key }) => key))
  if (keys.size === 0) return keys
  const hosts = new Map(state.hosts).set(self, withoutClaims(host, keys))
  const placed = placeReplicas({ ...state, hosts }, liveness)
  return new Set(placed.flatMap(({ key, target }) => (keys.has(key) && target ? key : [])))
}

const mayFailOver = (slot: Slot): boolean => {
  const { owner, service, run, globalHost } = slot
  const isPinned = run !== undefined || globalHost !== undefined || isHeldByData(slot)
  return !isPinned && !isBoundByQuorum(slot) && !(owner && isAtRest(owner.claim, service))
}

const isOwnerStalled = ({ key, owner }: Slot, state: ClusterState): boolean =>
  owner !== undefined && isStalled(key, owner, state)

/** The old version keeps running, so the new one may start elsewhere only if the two may overlap. */
const missesUpdate = (unit: readonly Slot[], view: ClusterView): boolean =>
  hasLastingFault(view.self, view) &&
  unit.every(mayOverlap) &&
  unit.some((slot) => !currentReport(slot)?.hasRun)

const withoutClaims = (host: HostRecord, keys: ReadonlySet<string>): HostRecord => ({
  ...host,
  claims: Object.fromEntries(Object.entries(host.claims).filter(([key]) => !keys.has(key))),
})
