// Applies `planScaling` to each autoscaled service. Its only side effect is writing to the table.
import * as v from 'valibot'
import type { Table } from '../../cluster/store/table.ts'
import { dictionary, FiniteNumberSchema } from '../../lib/json-schemas.ts'
import { AddressError } from '../../scheduler/addresses/errors.ts'
import { withNetworks } from '../../scheduler/addresses/plan-edits.ts'
import type { AutoscaleRecord } from '../../scheduler/policy-records.ts'
import { updateRecord } from '../../scheduler/records/define-record.ts'
import { autoscaleCodec, serviceCodec } from '../../scheduler/records/kinds.ts'
import { isUpToDate, type Slot } from '../../scheduler/slots.ts'
import { hostName, type ServiceEdit, type ServiceRecord } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import type { Autoscale } from '../../spec/service/policies.ts'
import { rankActingHosts } from '../rank-acting-hosts.ts'
import { addSample, type LoadSample, planScaling } from './plan-scaling.ts'
import { findHold, isImpaired, sumLoads } from './replica-load.ts'

/** What a host measures, by replica key. `cpuMs` counts since the start of `container`. */
export const LoadReadingsSchema = dictionary(
  v.object({
    container: v.string(),
    /** In milliseconds of that host's monotonic clock. */
    at: FiniteNumberSchema,
    cpuMs: v.optional(FiniteNumberSchema),
    connections: v.optional(FiniteNumberSchema),
  }),
)

export type LoadReadings = v.InferOutput<typeof LoadReadingsSchema>

/** By host id. A host that has not answered is absent. */
type ClusterReadings = ReadonlyMap<string, LoadReadings>

const MAX_STEPS = 10

export const isAutoscaleDecider = (view: ClusterView): boolean =>
  rankActingHosts(view)[0] === view.self &&
  [...view.state.services.values()].some(({ spec }) => spec.autoscale)

export const listMeasuredHosts = ({ slots }: ClusterView): string[] => [
  ...new Set(slots.flatMap(({ service, owner }) => (service.spec.autoscale && owner?.host) || [])),
]

/** Returns the function to call with each round of readings. `now` is of a monotonic clock. */
export const createAutoscaler = (table: Table) => {
  let previous: ClusterReadings = new Map()
  // Any change of a service gives it a new record, and so starts its samples over.
  const histories = new WeakMap<ServiceRecord, readonly LoadSample[]>()
  /** By service key: the number before its last growth, until a replica above that has been ready. */
  const grownFrom = new Map<string, number>()

  return (view: ClusterView, readings: ClusterReadings, now: number): void => {
    const decide = (
      serviceKey: string,
      service: ServiceRecord,
      policy: Autoscale,
    ): AutoscaleRecord => {
      const { steps = [], isAtMax: wasAtMax = false } = view.state.autoscalers.get(serviceKey) ?? {}
      const slots = view.slots.filter((slot) => slot.serviceKey === serviceKey)
      const unplaced = slots.find(isUnplaced)
      const placed = slots.filter((slot) => !isUnplaced(slot))
      const { replicas } = service.spec
      const from = grownFrom.get(serviceKey) ?? replicas
      if (replicas <= from || placed.some((slot) => slot.number > from && isUpToDate(slot)))
        grownFrom.delete(serviceKey)
      const loads = placed.map((slot) => ({
        slot,
        load: findLoad(slot, policy, readings, previous),
      }))
      // A restart interrupts the figures.
      const unmeasured = loads.find(({ slot, load }) => load === undefined && !isImpaired(slot))
      const hold = findHold(service, placed) ?? explainMissingFigures(unmeasured?.slot, view)
      const impaired = placed.find(isImpaired)
      const sample = { at: now, total: sumLoads(loads, policy), isLowerBound: Boolean(impaired) }
      const samples = hold ? [] : addSample(histories.get(service) ?? [], sample, policy)
      histories.set(service, samples)
      if (hold) return { steps, hold, isAtMax: wasAtMax }
      const noGrowth = explainNoGrowth(unplaced, grownFrom.has(serviceKey))
      const { step, isAtMax } = planScaling({
        policy,
        replicas,
        samples,
        canGrow: !noGrowth,
        wasAtMax,
      })
      const noShrinking =
        impaired && `it does not shrink while replica ${impaired.number} is not healthy`
      if (!step) return { steps, isAtMax, hold: noGrowth ?? noShrinking }
      const refusal = setReplicas(table, view, [serviceKey, service], step.to)
      if (refusal) return { steps, hold: refusal, isAtMax: wasAtMax }
      if (step.to > replicas) grownFrom.set(serviceKey, replicas)
      return {
        steps: [...steps, { at: table.now(), from: replicas, ...step }].slice(-MAX_STEPS),
        isAtMax,
      }
    }
    for (const [serviceKey, service] of view.state.services) {
      const policy = !service.deleting && service.spec.autoscale
      if (policy)
        updateRecord(table, autoscaleCodec, serviceKey, decide(serviceKey, service, policy))
    }
    previous = readings
  }
}

const isUnplaced = ({ owner, blocked }: Slot): boolean => !owner && blocked !== undefined

/** Further replicas are no cure if those of the last step have never worked. */
const explainNoGrowth = (unplaced: Slot | undefined, hasUntried: boolean): string | undefined => {
  if (unplaced) return `it cannot grow: ${unplaced.blocked}`
  return hasUntried ? 'it cannot grow: none of the new replicas has become ready' : undefined
}

const explainMissingFigures = (
  slot: Slot | undefined,
  { state }: ClusterView,
): string | undefined =>
  slot &&
  `there are no figures of replica ${slot.number} on ${hostName(state, slot.owner?.host ?? '')}`

const findLoad = (
  { key, owner }: Slot,
  { metric }: Autoscale,
  ...rounds: [current: ClusterReadings, previous: ClusterReadings]
): number | undefined => {
  const [after, before] = rounds.map((round) => round.get(owner?.host ?? '')?.[key])
  if (metric === 'connections') return after?.connections
  // A container that has started has used some CPU time. An engine that cannot measure it reports 0.
  if (!after?.cpuMs || !before?.cpuMs) return undefined
  const isContinuous =
    after.container === before.container && after.cpuMs >= before.cpuMs && after.at > before.at
  return isContinuous ? (100 * (after.cpuMs - before.cpuMs)) / (after.at - before.at) : undefined
}

/** An amendment, so that it never overrules a user's `up` or `down`. Returns why it is not possible. */
const setReplicas = (
  table: Table,
  { state }: ClusterView,
  [serviceKey, service]: readonly [string, ServiceRecord],
  replicas: number,
): string | undefined => {
  const edit: ServiceEdit = [serviceKey, { ...service, spec: { ...service.spec, replicas } }]
  try {
    const scaled = new Map(
      withNetworks([edit], state, { clock: table.now(), mayRedefine: false }),
    ).get(serviceKey)
    updateRecord(table, serviceCodec, serviceKey, { ...service, ...scaled }, 'amend')
    return undefined
  } catch (error) {
    if (error instanceof AddressError) return error.message
    throw error
  }
}
