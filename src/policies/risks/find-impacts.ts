// How long the worst death of one host would disturb each service, and what it would lose. Pure.
// The times are those of bench/figures.md, rounded up, and without the start of the app itself.

import { siblingServiceKey } from '../../lib/replica-key.ts'
import { findStandbyPolicy } from '../../scheduler/custody/data-unit.ts'
import { isBoundByQuorum, isHeldByData } from '../../scheduler/groups/namespace-groups.ts'
import { isOfRecipe } from '../../scheduler/members/founding.ts'
import { groupByService, isAtRest, type Slot } from '../../scheduler/slots.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { keptVolume } from '../../spec/service/replicated-volumes.ts'
import { isJob, isSystemSpec } from '../../spec/service/service-spec.ts'
import type { Impact, Risk } from '../../views/schema/risk.ts'

const [NOTICE_S, ELECTION_S, FENCED_START_S] = [10, 12, 45]

export const findImpacts = (view: ClusterView, risks: readonly Risk[]): Impact[] => {
  const running = view.slots.filter(
    ({ owner, service }) =>
      owner &&
      !isAtRest(owner.claim, service) &&
      !isJob(service.spec) &&
      !isSystemSpec(service.spec),
  )
  const own = new Map(
    [...groupByService(running)].map(([key, slots]) => {
      const isStranded = risks.some(({ services }) => services.includes(key))
      return [key, { service: key, ...assess(slots, isStranded, view) }]
    }),
  )
  const specOf = (key: string) => view.state.services.get(key)?.spec
  const longest = (key: string): Impact | undefined => {
    const needed = new Set([key])
    for (const each of needed)
      for (const { service } of specOf(each)?.needs ?? [])
        needed.add(siblingServiceKey(each, service))
    const impacts = [...needed].flatMap((each) => own.get(each) ?? [])
    return impacts.toSorted((a, b) => (b.outage_s ?? 1e9) - (a.outage_s ?? 1e9))[0]
  }
  return [...own.values()]
    .filter(({ service }) => !keptVolume(specOf(service) ?? {}))
    .map(({ outage_s: _, ...impact }) => {
      const { outage_s, service = impact.service } = longest(impact.service) ?? {}
      return {
        ...impact,
        ...(outage_s !== undefined && { outage_s }),
        ...(service !== impact.service && { waits_for: service }),
      }
    })
    .sort((a, b) => (a.service < b.service ? -1 : 1))
}

const assess = (
  slots: readonly Slot[],
  isStranded: boolean,
  { state }: ClusterView,
): Omit<Impact, 'service'> => {
  const [slot] = slots as [Slot]
  const { spec } = slot.service
  const outage = (outage_s: number) => (isStranded ? {} : { outage_s })
  if (spec.members) {
    const loss = slots.length === 1 ? 'all' : isOfRecipe(spec) ? 'none' : 'unreplicated'
    return { ...outage(keptVolume(spec) ? NOTICE_S : ELECTION_S), loss }
  }
  const hasOtherHost = new Set(slots.map(({ owner }) => owner?.host)).size > 1
  if (!isHeldByData(slot))
    return {
      ...outage(!hasOtherHost && isBoundByQuorum(slot) ? FENCED_START_S : NOTICE_S),
      loss: 'none',
    }
  const linked = [spec, ...(slot.group ?? []).map(({ service }) => service.spec)]
  const standby = findStandbyPolicy(
    state,
    linked.flatMap(({ placement }) => placement.volumes.map((name) => ({ name }))),
  )
  const time = outage(NOTICE_S + (hasOtherHost ? 0 : (standby?.failover?.after ?? 0) / 1000))
  if (!spec.placement.has_data) return { ...time, loss: 'none' }
  return standby
    ? { ...time, loss: 'since-copy', loss_s: standby.every / 1000 }
    : { ...time, loss: 'all' }
}
