import type { ContainerSummary } from '../drivers/docker/container-types.ts'

/** The label that Docker Swarm puts on the container of a task. */
export const SWARM_TASK_LABEL = 'com.docker.swarm.task.id'

/** Swarm never restarts such a container: it replaces it with a new task. */
export const isSwarmTask = (labels: Readonly<Record<string, string>>): boolean =>
  labels[SWARM_TASK_LABEL] !== undefined

const SWARM_TASK_NAME_LABEL = 'com.docker.swarm.task.name'

/**
 * The slot of a Swarm task, which its successor shares: `web.3`, or the service and host for a
 * global service. Undefined for a container that is not a Swarm task.
 */
export const swarmTaskSlot = (labels: Readonly<Record<string, string>>): string | undefined => {
  const { [SWARM_TASK_LABEL]: id, [SWARM_TASK_NAME_LABEL]: name } = labels
  return id && name?.endsWith(`.${id}`) ? name.slice(0, -id.length - 1) : undefined
}

/** Swarm keeps the containers of some finished tasks for their logs. */
export const isFinishedSwarmTask = ({
  Labels,
  State,
}: Pick<ContainerSummary, 'Labels' | 'State'>): boolean =>
  isSwarmTask(Labels) && (State === 'exited' || State === 'dead')
