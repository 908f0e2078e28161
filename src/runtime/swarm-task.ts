import type { ContainerSummary } from '../drivers/docker/container-types.ts'

/** Docker Swarm's own label, by which the container of a task is known. */
export const SWARM_TASK_LABEL = 'com.docker.swarm.task.id'

/** Whether Swarm started the container. It starts none twice: another task takes its place. */
export const isSwarmTask = (labels: Readonly<Record<string, string>>): boolean =>
  labels[SWARM_TASK_LABEL] !== undefined

const TASK_NAME = 'com.docker.swarm.task.name'

/**
 * The place of a task in its service, such as `web.3`, or of its host in a global one; its successor
 * has the same. Undefined for a container that is no task.
 */
export const swarmTaskSlot = (labels: Readonly<Record<string, string>>): string | undefined => {
  const { [SWARM_TASK_LABEL]: id, [TASK_NAME]: name } = labels
  return id && name?.endsWith(`.${id}`) ? name.slice(0, -id.length - 1) : undefined
}

/** Whether the container is of a task that has ended; Swarm keeps some for their logs. */
export const isFinishedSwarmTask = ({
  Labels,
  State,
}: Pick<ContainerSummary, 'Labels' | 'State'>): boolean =>
  isSwarmTask(Labels) && (State === 'exited' || State === 'dead')
