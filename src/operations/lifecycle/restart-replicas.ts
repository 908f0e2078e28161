import { runStartOf } from '../../runtime/observed-container.ts'
import { judgeRestart } from '../../runtime/replicas/start-verdict.ts'
import type { ProjectContainer } from '../containers/project-containers.ts'
import { awaitReplicas } from './await-replicas.ts'
import { hasPostStart, splitAtPreStart } from './hooks.ts'
import { attempt, type ReplicaControl } from './replica-control.ts'
import {
  hasProcess,
  isMember,
  type ReplicaProblem,
  type ReplicaTarget,
  takesRequests,
} from './replica-target.ts'
import { dependsOn, inStartOrder, type ServiceLinks } from './service-graph.ts'
import { startAtOnce } from './start-replicas.ts'
import type { StopOptions } from './stop-replicas.ts'
import { stopByEngine, stopByHost } from './stop-with-hooks.ts'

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
  { timeoutS, allowOutage, onDone, restartLinks, isRolling }: RestartOptions,
): Promise<ReplicaProblem[]> => {
  const restart = async (target: ReplicaTarget): Promise<ReplicaProblem[]> => {
    const isAwaited =
      isRolling ||
      isMember(target) ||
      targets.some((other) => dependsOn(other, target, restartLinks))
    const problems = await restartReplica(control, target, { timeoutS, allowOutage, isAwaited })
    if (problems.length === 0) onDone?.(target)
    return problems
  }
  const groups = inStartOrder(targets, await control.services())
  const problems: ReplicaProblem[] = []
  const inTurn = (some: readonly ReplicaTarget[]) => unreadyFirst(some).map((target) => [target])
  const atOnce = (group: readonly ReplicaTarget[]) => [
    ...splitAtPreStart(group.filter((target) => !isMember(target))),
    ...inTurn(group.filter(isMember)),
  ]
  for (const group of isRolling ? inTurn(groups.flat()) : groups.flatMap(atOnce)) {
    problems.push(...(await Promise.all(group.map(restart))).flat())
    // Going on might take down what still works. A replica that is out of reach was not touched.
    if (problems.some(({ target }) => target.engine)) break
  }
  return problems
}

/**
 * Orders the replicas of each service. One that is not ready, or is about to stop, may be left from
 * an interrupted restart, and the others must serve until it is back. The primary comes last.
 */
export const unreadyFirst = (targets: readonly ReplicaTarget[]): ReplicaTarget[] => {
  const serviceIndex = ({ project, service }: ReplicaTarget): number =>
    targets.findIndex((each) => each.project === project && each.service === service)
  const readiness = ({ view }: ReplicaTarget): number =>
    view?.ready && !view.status?.restarting ? 1 + Number(view.primary === true) : 0
  return targets.toSorted(
    (a, b) => serviceIndex(a) - serviceIndex(b) || readiness(a) - readiness(b),
  )
}

const restartReplica = async (
  control: ReplicaControl,
  target: ReplicaTarget,
  { isAwaited, ...options }: StopOptions & { isAwaited: boolean },
): Promise<ReplicaProblem[]> => {
  const running = target.containers.find(hasProcess)
  const { problems, startedAt } = running
    ? await restartContainer(control, target, running, options)
    : { problems: await startAtOnce(control, [target]), startedAt: 0 }
  if (problems.length > 0 || !(isAwaited || (running && hasPostStart(running)))) return problems
  const notReady = 'was started and is not ready'
  return awaitReplicas(control, [target], {
    judge: ({ ready, status }) =>
      judgeRestart(status, startedAt) ??
      (ready || !isAwaited || (status?.state === 'failed' && notReady)),
    timeoutMs: READY_TIMEOUT_MS,
    timeoutText: notReady,
  })
}

/** `startedAt` is the time of the new start, in Unix ms. */
const restartContainer = async (
  control: ReplicaControl,
  target: ReplicaTarget,
  container: ProjectContainer,
  { timeoutS, allowOutage = false }: StopOptions,
): Promise<{ problems: ReplicaProblem[]; startedAt: number }> => {
  const { context } = control
  const stop = { action: 'restart', timeoutS } as const
  const failures = takesRequests(target)
    ? await stopByHost(control, [target], stop, () => allowOutage)
    : await attempt([target], context, () => stopByEngine(container, stop, context.signal))
  let startedAt = 0
  const readStart = async (): Promise<void> => {
    startedAt = runStartOf(await container.docker.inspectContainer(container.containerId))
  }
  const problems = failures.length > 0 ? failures : await attempt([target], context, readStart)
  return { problems, startedAt }
}
