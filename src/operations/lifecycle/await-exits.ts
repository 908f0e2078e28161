// `compose wait`. The engine tells of the exit of a running container, even if its restart policy
// starts it again. The cluster's state tells of a replica that has ended, even without a container.
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { parseEngineTime } from '../../runtime/observed-container.ts'
import { isFinalState } from '../../spec/task/status.ts'
import { listEngineContainers } from '../containers/project-containers.ts'
import { awaitReplicas, findStartObstacle } from './await-replicas.ts'
import { assertNoProblems, type ReplicaControl } from './replica-control.ts'
import { hasProcess, isAtRest, outOfReach, type ReplicaTarget } from './replica-target.ts'

/** `container` is its id, or its name if it is gone. `at` is in Unix ms. */
export type ReplicaExit = { container: string; exitCode: number; at: number }

/** Reports the exits in their order. A replica that is stopped and has never run has none. */
export const awaitExits = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  onExit: (exit: ReplicaExit) => void,
): Promise<void> => {
  const active = targets.filter((target) => !isAtRest(target))
  assertNoProblems(active.filter(({ engine }) => !engine).map(outOfReach))
  const past = await Promise.all(targets.filter(isAtRest).map(readExit))
  for (const exit of past.filter((each) => each !== undefined).sort((a, b) => a.at - b.at)) {
    onExit(exit)
  }
  // If one of them fails, the others must not keep the process alive.
  const finished = new AbortController()
  const signal = AbortSignal.any([control.context.signal, finished.signal])
  try {
    await Promise.all(
      active.map(async (target) => {
        const exit = await awaitExit(control, target, signal)
        if (exit) onExit(exit)
      }),
    )
  } finally {
    finished.abort()
  }
}

const awaitExit = async (
  control: ReplicaControl,
  target: ReplicaTarget,
  signal: AbortSignal,
): Promise<ReplicaExit | undefined> => {
  const started = target.containers.some(hasProcess)
    ? target
    : await awaitRun(control, target, signal)
  const running = started.containers.find(hasProcess)
  if (!running) return readExit(started)
  const { docker, containerId } = running
  const watch = await docker.watchExit(containerId, { condition: 'not-running', signal })
  return { container: containerId, exitCode: await watch.exitCode(), at: Date.now() }
}

/** The target as it is once it runs or has run. */
const awaitRun = async (
  control: ReplicaControl,
  target: ReplicaTarget,
  signal: AbortSignal,
): Promise<ReplicaTarget> => {
  let { view } = target
  const problems = await awaitReplicas(control, [target], {
    judge: async (current) => {
      view = current
      const { state = '' } = current.status ?? {}
      const hasRun = isFinalState(state) || ['running', 'paused', 'backoff'].includes(state)
      return hasRun || ((await findStartObstacle(control, current)) ?? false)
    },
    signal,
    timeoutText: 'has not started',
  })
  assertNoProblems(problems)
  const { engine, project, service, number } = target
  const selection = { project, services: [service], index: number }
  const containers = engine ? await listEngineContainers(engine, selection) : []
  return { ...target, view, containers }
}

/** The container is asked first, since only the engine knows its id and the exact time. */
const readExit = async ({
  container,
  containers: [first],
  view,
}: ReplicaTarget): Promise<ReplicaExit | undefined> => {
  const inspect = first && (await inspectIfExists(first.docker, first.containerId))
  if (inspect?.State.Status === 'exited') {
    const { ExitCode: exitCode, FinishedAt } = inspect.State
    return { container: inspect.Id, exitCode, at: parseEngineTime(FinishedAt) }
  }
  const { exit_code: exitCode = view?.run?.exit_code, since = '', removed } = view?.status ?? {}
  return exitCode === undefined || removed
    ? undefined
    : { container, exitCode, at: Date.parse(since) }
}
