import { parseEngineTime } from '../../runtime/observed-container.ts'
import type { ProjectContainer } from '../containers/project-containers.ts'
import { awaitReplicas } from './await-replicas.ts'
import { beforeStop, hasPostStart, judgeHooks, splitAtPreStart } from './hooks.ts'
import { attempt, type ReplicaControl } from './replica-control.ts'
import { hasProcess, type ReplicaProblem, type ReplicaTarget } from './replica-target.ts'
import { dependsOn, inStartOrder, type ServiceLinks } from './service-graph.ts'
import { startAtOnce } from './start-replicas.ts'
import { readGraceS, type StopOptions } from './stop-replicas.ts'

export type RestartOptions = StopOptions & {
  /** Each service with the dependencies that have `restart: true`. */
  restartLinks: readonly ServiceLinks[]
  /** One replica at a time, each when the last is ready, so that the others keep serving. */
  isRolling: boolean
}

const READY_TIMEOUT_MS = 120_000

/** Dependencies first. Replicas that are not running are started. */
export const restartReplicas = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  { timeoutS, onDone, restartLinks, isRolling }: RestartOptions,
): Promise<ReplicaProblem[]> => {
  const restart = async (target: ReplicaTarget): Promise<ReplicaProblem[]> => {
    const isAwaited = isRolling || targets.some((other) => dependsOn(other, target, restartLinks))
    const problems = await restartReplica(control, target, { timeoutS, isAwaited })
    if (problems.length === 0) onDone?.(target)
    return problems
  }
  const groups = inStartOrder(targets, await control.services())
  const problems: ReplicaProblem[] = []
  for (const group of isRolling
    ? groups.flat().map((target) => [target])
    : groups.flatMap(splitAtPreStart)) {
    problems.push(...(await Promise.all(group.map(restart))).flat())
    // Going on might take down what still works. A replica that is out of reach was not touched.
    if (problems.some(({ target }) => target.engine)) break
  }
  return problems
}

const restartReplica = async (
  control: ReplicaControl,
  target: ReplicaTarget,
  { timeoutS, isAwaited }: { timeoutS: number | undefined; isAwaited: boolean },
): Promise<ReplicaProblem[]> => {
  const running = target.containers.find(hasProcess)
  let startedAt = 0
  const problems = running
    ? await attempt([target], control.context, async () => {
        await beforeStop(running, control.context.signal)
        startedAt = await restartContainer(running, timeoutS)
      })
    : await startAtOnce(control, [target])
  if (problems.length > 0 || !(isAwaited || (running && hasPostStart(running)))) return problems
  const notReady = 'was started and is not ready'
  return awaitReplicas(control, [target], {
    judge: ({ ready, status }) => {
      // Both times are from the clock of the replica's host.
      const isOfNewRun = status !== undefined && Date.parse(status.since) >= startedAt
      if (!isOfNewRun) return false
      return judgeHooks(status) ?? (ready || !isAwaited || (status.state === 'failed' && notReady))
    },
    timeoutMs: READY_TIMEOUT_MS,
    timeoutText: notReady,
  })
}

/** Resolves to the time of the new start, in Unix ms. */
const restartContainer = async (
  container: ProjectContainer,
  timeoutS?: number,
): Promise<number> => {
  const { docker, containerId } = container
  await docker.restartContainer(containerId, {
    timeoutS: timeoutS ?? (await readGraceS(container)),
  })
  const { State } = await docker.inspectContainer(containerId)
  // The engine may date the exit of a very short run before its start.
  return parseEngineTime(State.Running ? State.StartedAt : State.FinishedAt)
}
