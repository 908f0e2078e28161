// Whether the load of a service's replicas says how many it needs, and what that load is. Pure.
import { sumBy } from 'es-toolkit'
import { currentReport, isUpToDate, type Slot } from '../../scheduler/slots.ts'
import type { ServiceRecord } from '../../scheduler/state.ts'
import type { Autoscale } from '../../spec/service/policies.ts'

/** `load` is undefined without figures. */
export type ReplicaLoad = { slot: Slot; load: number | undefined }

/** It fails its health check, or is being restarted. Overload does both, and so do other faults. */
export const isImpaired = (slot: Slot): boolean => {
  const status = currentReport(slot)?.status
  if (!status || isUpToDate(slot) || !['running', 'starting'].includes(status.state)) return false
  return status.health?.status === 'unhealthy' || status.restarts > 0
}

/** In these states the load says nothing about how many replicas are needed. */
export const findHold = (
  { spec, rollbackTarget }: ServiceRecord,
  slots: readonly Slot[],
): string | undefined => {
  if (spec.replicas === 0) return 'it is scaled to 0'
  if (slots.length === 0) return 'no replica has a host'
  if (rollbackTarget) return 'it is being updated'
  const looping = slots.find((slot) => currentReport(slot)?.status.crash_loop)
  if (looping) return `replica ${looping.number} is in a crash loop`
  const unready = slots.find((slot) => !(isUpToDate(slot) || isImpaired(slot)) || slot.target)
  return unready && `replica ${unready.number} is not ready`
}

/**
 * An impaired replica gets no connections while another is ready, and so looks like spare capacity.
 * While the ready ones are above the target, it therefore counts as having reached it.
 */
export const sumLoads = (replicas: readonly ReplicaLoad[], { target }: Autoscale): number => {
  const ready = replicas.filter(({ slot }) => !isImpaired(slot))
  const readyLoad = sumBy(ready, ({ load = 0 }) => load)
  const floor = readyLoad > ready.length * target ? target : 0
  return (
    readyLoad +
    sumBy(
      replicas.filter(({ slot }) => isImpaired(slot)),
      ({ load = 0 }) => Math.max(floor, load),
    )
  )
}
