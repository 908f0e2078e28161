import type { ServiceDependency } from '../spec/service/service-spec.ts'
import type { LivenessMap } from './liveness.ts'
import type { Slot } from './slots.ts'
import { type ServiceRecord, splitServiceKey } from './state.ts'

const WORDS = {
  service_started: '',
  service_healthy: ' to be healthy',
  service_completed_successfully: ' to succeed',
}

const meets = ({ owner, service }: Slot, { condition }: ServiceDependency): boolean => {
  const copy = owner?.claim.copy
  if (copy?.version !== service.spec.version) return false
  if (condition === 'service_started') return copy.hasRun || copy.isReady
  return condition === 'service_healthy' ? copy.isReady : copy.status.state === 'done'
}

/** What a service waits for before it starts, on any host: each other service with the words for it. */
export const unmetDependencies = (
  name: string,
  { spec, isProven }: ServiceRecord,
  slots: ReadonlyMap<string, readonly Slot[]>,
  presence: LivenessMap,
): { name: string; text: string }[] =>
  spec.needs.flatMap((need) => {
    const other = `${splitServiceKey(name)[0]}/${need.service}`
    const all = slots.get(other) ?? []
    const isMet = (slot: Slot): boolean => meets(slot, need)
    const isLost = ({ owner, stuck }: Slot): boolean =>
      owner ? presence.get(owner.host) !== 'here' : stuck !== undefined
    // What ran before starts again without a host that is gone.
    const isEnough = all.every(isMet) || (isProven && (all.some(isMet) || all.every(isLost)))
    return isEnough ? [] : { name: other, text: `${need.service}${WORDS[need.condition]}` }
  })
