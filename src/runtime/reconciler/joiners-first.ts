// Amends a plan so that no container is removed while another one joins its namespaces: a joiner
// needs them until it has stopped, and Podman refuses such a removal. Pure.
import { joinedContainers } from '../labels.ts'
import { isUp, type ObservedContainer } from '../observed-container.ts'
import type { PlannedTask, ReconcileStep, TaskDecision } from './plan-types.ts'

type Plan = { tasks: PlannedTask[]; removals: ReconcileStep[] }

export const removeJoinersFirst = (plan: Plan, containers: readonly ObservedContainer[]): Plan => {
  const joined = new Set(containers.flatMap(({ labels }) => joinedContainers(labels)))
  if (joined.size === 0) return plan
  const hasJoiners = ({ id, isUrgent }: ObservedContainer): boolean => joined.has(id) && !isUrgent
  const steps = [...plan.removals, ...plan.tasks.flatMap(({ decision }) => decision.step ?? [])]
  const stranded = findJoiners(steps.flatMap(removedBy), containers)

  const amend = ({ task, containers: own, activeStep, decision }: PlannedTask): TaskDecision => {
    if (activeStep) return decision
    const container = own.find((each) => stranded.has(each))
    if (container && !hasJoiners(container)) {
      return { state: 'stopping', container, step: { type: 'discard', task, container } }
    }
    const mustWait = container !== undefined || removedBy(decision.step).some(hasJoiners)
    return mustWait ? awaitJoiners(decision) : decision
  }
  return {
    tasks: plan.tasks.map((planned) => ({ ...planned, decision: amend(planned) })),
    removals: plan.removals.filter((step) => !removedBy(step).some(hasJoiners)),
  }
}

const removedBy = (step: ReconcileStep | undefined): ObservedContainer[] => {
  if (step?.type === 'create') return step.replaces
  return step?.type === 'remove' ? [step.container] : []
}

/** The containers that join one of `owners`, directly or through others. */
const findJoiners = (
  owners: readonly ObservedContainer[],
  containers: readonly ObservedContainer[],
): Set<ObservedContainer> => {
  const joiners = new Set<ObservedContainer>()
  const visit = ({ id }: ObservedContainer): void => {
    for (const container of containers) {
      if (joiners.has(container) || !joinedContainers(container.labels).includes(id)) continue
      joiners.add(container)
      visit(container)
    }
  }
  for (const owner of owners) visit(owner)
  return joiners
}

const awaitJoiners = ({ container }: TaskDecision): TaskDecision => ({
  state: container && isUp(container) ? 'running' : 'waiting',
  ...(container && { container }),
  waitingFor: ['the containers in its namespaces to stop'],
})
