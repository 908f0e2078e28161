import { attemptEach, type ReplicaControl } from './replica-control.ts'
import { isAtRest, outOfReach, type ReplicaProblem, type ReplicaTarget } from './replica-target.ts'

/** Pauses the running containers, or resumes the paused ones. Their hosts leave them as they are. */
export const setPaused = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  { isPaused, onDone }: { isPaused: boolean; onDone(target: ReplicaTarget): void },
): Promise<ReplicaProblem[]> => [
  ...targets.filter((target) => !target.engine && !isAtRest(target)).map(outOfReach),
  ...(await attemptEach(targets, control.context, async (target) => {
    const due = target.containers.filter(
      ({ summary }) => summary.State === (isPaused ? 'running' : 'paused'),
    )
    for (const { docker, containerId } of due) {
      await (isPaused ? docker.pauseContainer(containerId) : docker.unpauseContainer(containerId))
    }
    if (due.length > 0) onDone(target)
  })),
]
