// Brings the replicas of a namespace group to one host. They are apart when one is new, when a
// running service has joined the group, or when the claims of two hosts have each won in part.
import type { Eviction } from '../claim-precedence.ts'
import { checkCapacity } from '../filters.ts'
import { isInProgress } from '../jobs/run-status.ts'
import type { LivenessMap } from '../liveness.ts'
import type { HostLoads } from '../scoring.ts'
import { type Claimant, isAtRest, isOwnerUp, type Slot } from '../slots.ts'
import type { HostRecord } from '../state.ts'
import { forMember } from './namespace-groups.ts'

const APART: Eviction = {
  code: 'unfit',
  reason: 'is not the host of the services that it shares namespaces with',
}

/** Empty if the eligible hosts are all suspect or still syncing. */
export type HostChoice = Pick<Slot, 'target' | 'blocked' | 'steps'>

/** What to find one host for. */
export type PlacementUnit = {
  /** The replica for which hosts are ranked and reasons are worded. */
  slot: Slot
  /** All whose data counts, including `slot`. */
  members: readonly Slot[]
  /** Those that need room there. */
  movable: readonly Slot[]
  /** The hosts that it would rather stay on, best first. */
  currentHosts: readonly string[]
}

/** The slots of each group, in the order of its members. A global group is on each host anyway. */
export const listGroupSlots = (slots: readonly Slot[]): Slot[][] => {
  const grouped = slots.filter(({ group, globalHost }) => group && !globalHost)
  return [...new Set(grouped.map(({ group = [] }) => group))].map((group) =>
    group.flatMap(({ serviceKey }) => grouped.filter((slot) => slot.serviceKey === serviceKey)),
  )
}

/** Sets `target` or `blocked` on the members that are not on the group's host. */
export const placeGroup = (
  members: readonly Slot[],
  { liveness, loads }: { liveness: LivenessMap; loads: HostLoads },
  chooseHost: (unit: PlacementUnit) => HostChoice,
): void => {
  const movable = members.filter(isMovable)
  const currentHosts = [
    ...members.flatMap(({ run }) => (run && isInProgress(run.state) && run.host) || []),
    ...movable.flatMap((slot) => settledHost(slot) ?? []),
  ]
  const homeless = movable.filter((slot) => !isOn(slot, currentHosts[0]))
  const [slot] = homeless
  if (!slot) return

  // The data of a host that is away, or its wait for fencing, holds the whole group.
  const away = movable.find((each) => each.owner && !isOwnerUp(each, liveness))
  if (away) {
    const { blocked, steps } = away
    for (const each of homeless) if (!each.owner && blocked) applyChoice(each, { blocked, steps })
    return
  }

  for (const each of movable) changeLoad(each, loads.remove)
  const choice = chooseHost({ slot, members, movable, currentHosts })
  for (const each of choice.target ? movable : homeless) applyChoice(each, choice)
  for (const each of movable) changeLoad(each, loads.add)
}

/** A job's run is bound to its host, and a replica at rest moves only when it is started again. */
const isMovable = ({ run, owner, service }: Slot): boolean =>
  !run && !(owner && isAtRest(owner.claim, service))

const settledHost = ({ owner }: Slot): string | undefined =>
  owner?.eviction === undefined ? owner?.host : undefined

const isOn = (slot: Slot, hostId: string | undefined): boolean =>
  hostId !== undefined && settledHost(slot) === hostId

const changeLoad = (slot: Slot, change: HostLoads['add']): void => {
  const hostId = slot.target?.host ?? settledHost(slot)
  if (hostId !== undefined) change(hostId, slot)
}

/** A claim on the chosen host beats older ones elsewhere, which are evicted. */
export const applyChoice = (
  slot: Slot,
  { target, blocked, steps }: HostChoice,
  eviction = APART,
): void => {
  if (blocked !== undefined) Object.assign(slot, { blocked, steps })
  if (!target || isOn(slot, target.host)) return
  const evict = (claimant: Claimant): Claimant =>
    claimant.host === target.host
      ? claimant
      : { ...claimant, eviction: claimant.eviction ?? eviction }
  slot.claimants = slot.claimants.map(evict)
  const arrived = slot.claimants.find(
    ({ host, claim }) => host === target.host && claim.phase !== 'releasing',
  )
  slot.owner = arrived ?? slot.claimants.find(({ host }) => host === slot.owner?.host)
  if (!arrived) slot.target = target
}

/** Why a host has no room for all replicas of the unit. */
export const checkUnitCapacity = (
  { slot, movable }: PlacementUnit,
  hostId: string,
  host: HostRecord,
  loads: HostLoads,
): string | undefined => {
  let load = loads.get(hostId)
  for (const [index, { serviceKey, service }] of movable.entries()) {
    const reason = checkCapacity({ serviceKey, service, host, load })
    if (reason !== undefined) {
      return serviceKey === slot.serviceKey ? reason : forMember(reason, serviceKey)
    }
    if (index === movable.length - 1) break
    const { memory, cpus } = service.spec.placement
    load = {
      replicas: load.replicas + 1,
      memory: load.memory + memory,
      cpus: load.cpus + cpus,
      byService: new Map(load.byService).set(serviceKey, (load.byService.get(serviceKey) ?? 0) + 1),
    }
  }
  return undefined
}
