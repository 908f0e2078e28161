// Which services one host's death would stop, and why. Pure. The scheduler's simulation decides what
// stops, and the rules of standby copies decide what takes over later.

import { findStandbyPolicy, listLinkedServices } from '../../scheduler/custody/data-unit.ts'
import { isBoundByQuorum } from '../../scheduler/groups/namespace-groups.ts'
import { placeScheduledRun } from '../../scheduler/jobs/bind-runs.ts'
import { isDown, quorumMargin } from '../../scheduler/liveness.ts'
import { simulate } from '../../scheduler/simulate.ts'
import { groupByService, isAtRest, type Slot } from '../../scheduler/slots.ts'
import { hostName } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { isJob, isSuspended, isSystemSpec } from '../../spec/service/service-spec.ts'
import type { Risk } from '../../views/schema/risk.ts'
import type { RiskCause, StrandedUnit } from './cause.ts'
import { findDataCauses, hasData } from './data-causes.ts'
import { findHostCauses, listLiveHosts } from './host-causes.ts'
import { findMemberRisks } from './member-causes.ts'

/** `clock` is in Unix ms. Hosts with the same records give the same list, in the same order. */
export const findRisks = (view: ClusterView, clock: number): Risk[] => [
  ...findStrandedServices(view, clock),
  ...findMemberRisks(view),
]

const findStrandedServices = (view: ClusterView, clock: number): Risk[] => {
  const working = groupByService(
    listSlots(view, [...view.state.services.keys()]).filter((slot) => isAtWork(slot, view)),
  )
  // Without a majority, services stop on the remaining hosts too.
  const losesMajority = quorumMargin(view.liveness) < 2
  return listLiveHosts(view).flatMap((deadHost) => {
    const exposed = [...working].flatMap(([serviceKey, slots]) =>
      losesMajority || slots.every((slot) => hostOf(slot) === deadHost) ? serviceKey : [],
    )
    if (exposed.length === 0) return []
    const after = simulate(view, { dead: [deadHost] })
    const remaining = groupByService(listSlots(after, exposed))
    const stopped = exposed.filter((key) => !remaining.get(key)?.some((s) => goesOn(s, after)))
    return listUnits(stopped.sort(), after).flatMap((serviceKeys) => {
      const services = stopped.filter((key) => serviceKeys.includes(key))
      const isThere = services.some((key) => working.get(key)?.map(hostOf).includes(deadHost))
      const causes = isThere ? findCauses({ serviceKeys, deadHost, after, clock }) : [QUORUM]
      return toRisks(causes, services, hostName(view.state, deadHost))
    })
  })
}

const QUORUM: RiskCause = { code: 'quorum' }

/** A job counts only if it is scheduled, with the slot of its next run. */
const listSlots = (view: ClusterView, serviceKeys: readonly string[]): Slot[] => [
  ...view.slots.filter(
    ({ service: { spec } }) => !isJob(spec) && !isSystemSpec(spec) && !spec.members,
  ),
  ...serviceKeys.flatMap((key) => {
    const spec = view.state.services.get(key)?.spec
    return (spec?.schedule && !isSuspended(spec) && placeScheduledRun(key, view)?.slot) || []
  }),
]

const hostOf = ({ target, owner }: Slot): string | undefined => (target ?? owner)?.host

const isAtWork = (slot: Slot, view: ClusterView): boolean => {
  const [host, { owner, service }] = [hostOf(slot), slot]
  if (host === undefined || isDown(view.liveness.get(host))) return false
  return !(owner && isAtRest(owner.claim, service)) && !isOutvoted(slot, view)
}

const isOutvoted = (slot: Slot, { state, liveness }: ClusterView): boolean => {
  if (slot.globalHost || quorumMargin(liveness) >= 0) return false
  const volumes = slot.service.spec.placement.volumes.map((name) => ({ name }))
  return isBoundByQuorum(slot) || findStandbyPolicy(state, volumes)?.failover !== undefined
}

/** A replica with neither a host nor an obstacle waits for a host that is just starting. */
const goesOn = (slot: Slot, after: ClusterView): boolean =>
  isAtWork(slot, after) || (hostOf(slot) === undefined && slot.blocked === undefined)

const listUnits = (serviceKeys: readonly string[], { state }: ClusterView): string[][] => {
  const units: string[][] = []
  for (const key of serviceKeys)
    if (!units.some((unit) => unit.includes(key))) units.push(listLinkedServices(state, [key]))
  return units
}

/** Empty if a standby copy takes over by itself. */
const findCauses = (unit: StrandedUnit): RiskCause[] => {
  if (listLiveHosts(unit.after).length === 0) return [{ code: 'no-other-host' }]
  if (hasData(unit)) return findDataCauses(unit)
  const causes = findHostCauses(unit)
  const slot = unit.after.slots.find(({ serviceKey }) => unit.serviceKeys.includes(serviceKey))
  return causes.length > 0 ? causes : [{ code: 'other', subject: slot?.blocked ?? 'no host fits' }]
}

/** Merges the causes that differ only in their source. */
const toRisks = (causes: readonly RiskCause[], services: string[], host: string): Risk[] => {
  const risks = new Map<string, Risk>()
  for (const { code, subject, steps, source } of causes) {
    const key = `${code} ${subject}`
    const sources = new Set([...(risks.get(key)?.sources ?? []), ...(source ? [source] : services)])
    risks.set(key, {
      host,
      services,
      code,
      ...(subject && { subject }),
      ...(steps?.length ? { steps } : {}),
      sources: [...sources],
    })
  }
  return [...risks.values()]
}
