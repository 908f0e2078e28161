// Evaluates `depends_on` across hosts, from the reports in their claims.
import type { ServiceDependency } from '../spec/service/service-spec.ts'
import type { LivenessMap } from './liveness.ts'
import { isOwnerUp, type Slot, type SlotsByService } from './slots.ts'
import { type ServiceRecord, siblingServiceKey } from './state.ts'

const CONDITION_SUFFIXES = {
  service_started: '',
  service_healthy: ' to be healthy',
  service_completed_successfully: ' to succeed',
}

/** The dependencies that keep a service from starting. */
export const unmetDependencies = (
  serviceKey: string,
  { spec, converged }: ServiceRecord,
  slotsByService: SlotsByService,
  liveness: LivenessMap,
): ServiceDependency[] =>
  spec.needs.filter((dependency) => {
    const slots = slotsByService.get(siblingServiceKey(serviceKey, dependency.service)) ?? []
    const isMet = (slot: Slot): boolean => meetsCondition(slot, dependency)
    if (slots.every(isMet)) return false
    // A version that has run before restarts without waiting for hosts that are unreachable.
    return !(converged && (slots.some(isMet) || slots.every((slot) => isLost(slot, liveness))))
  })

/** Follows "waits for": `db to be healthy`. */
export const formatDependency = ({ service, condition }: ServiceDependency): string =>
  `${service}${CONDITION_SUFFIXES[condition]}`

const meetsCondition = ({ owner, service }: Slot, { condition }: ServiceDependency): boolean => {
  const report = owner?.claim.report
  if (report?.version !== service.spec.version) return false
  if (condition === 'service_started') return report.hasRun || report.isReady
  return condition === 'service_healthy' ? report.isReady : report.status.state === 'done'
}

const isLost = (slot: Slot, liveness: LivenessMap): boolean =>
  slot.owner ? !isOwnerUp(slot, liveness) : slot.blocked !== undefined
