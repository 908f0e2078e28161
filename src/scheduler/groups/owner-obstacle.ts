import { siblingServiceKey } from '../../lib/replica-key.ts'
import type { Advice } from '../../lib/steps.ts'
import { namespaceOwners } from '../../spec/service/namespaces.ts'
import { describeObstacle, findObstacle } from '../dependency-obstacles.ts'
import { currentReport, type SlotsByService } from '../slots.ts'
import type { ClusterState, ServiceRecord } from '../state.ts'

/**
 * Why an owner of the service's namespaces will not run without a user. Unlike any other
 * dependency, it is needed at every start, even with `--no-deps` or `required: false`.
 */
export const explainMissingOwner = (
  serviceKey: string,
  { spec }: ServiceRecord,
  { services }: ClusterState,
  slotsByService: SlotsByService,
): Advice | undefined => {
  const explain = (name: string): Advice | undefined => {
    const ownerKey = siblingServiceKey(serviceKey, name)
    const [slot] = slotsByService.get(ownerKey) ?? []
    if (!slot) return describeObstacle(name, services.has(ownerKey) ? 'scaled-to-zero' : 'absent')
    if (currentReport(slot)?.status.state === 'done') return { text: `${name} has exited` }
    // An owner that is unhealthy still has its namespaces.
    if (currentReport(slot)?.status.state === 'running') return undefined
    const obstacle = findObstacle(slot, { service: name, condition: 'service_started' })
    return obstacle && describeObstacle(name, obstacle)
  }
  return namespaceOwners(spec).map(explain).find(Boolean)
}
