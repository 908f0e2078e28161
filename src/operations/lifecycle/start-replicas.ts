// Starts replicas that are not running. Their host does it, so that it can create a missing
// container, write the files and run the hooks. The command starts a job that has run.

import { judgeStart } from '../../runtime/replicas/start-verdict.ts'
import { awaitReplicas, findStartObstacle } from './await-replicas.ts'
import { awaitsHooksOf, splitAtPreStart } from './hooks.ts'
import { attemptEach, type ReplicaControl, withoutProblems } from './replica-control.ts'
import {
  isJob,
  isRunning,
  outOfReach,
  type ReplicaProblem,
  type ReplicaTarget,
  takesRequests,
  targetName,
} from './replica-target.ts'
import { dependsOn, inStartOrder } from './service-graph.ts'

export type StartOptions = {
  /** The conditions of `depends_on` apply even to replicas that have run before. */
  afterDependencies?: boolean | undefined
  /** On the clock of `performance.now()`. Default: none. */
  deadline?: number | undefined
  onStarting?: ((target: ReplicaTarget) => void) | undefined
  onDone?: ((target: ReplicaTarget) => void) | undefined
}

/** Dependencies first. What depends on a replica that could not be started stays as it is. */
export const startReplicas = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  options: StartOptions = {},
): Promise<ReplicaProblem[]> => {
  const graph = await control.services()
  const problems: ReplicaProblem[] = []
  for (const group of inStartOrder(targets, graph).flatMap(splitAtPreStart)) {
    const unblocked = group.filter(
      (each) =>
        !problems.some(
          ({ target }) => dependsOn(each, target, graph) || awaitsHooksOf(each, target),
        ),
    )
    problems.push(...(await startAtOnce(control, unblocked, options)))
    for (const target of withoutProblems(unblocked, problems)) options.onDone?.(target)
  }
  return problems
}

/** Resolves when they have been seen to start. Leaves out those that are running. */
export const startAtOnce = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  { afterDependencies = false, deadline, onStarting }: StartOptions = {},
): Promise<ReplicaProblem[]> => {
  const idle = targets.filter((target) => !isRunning(target) && target.view)
  const problems = idle.flatMap(findStartProblem)
  const startable = withoutProblems(idle, problems)
  for (const target of startable) onStarting?.(target)
  const request = { action: 'start', after_dependencies: afterDependencies } as const
  problems.push(
    ...(await control.request(startable.filter(isStartedByHost), request)),
    ...(await attemptEach(
      startable.filter((target) => !isStartedByHost(target)),
      control.context,
      async ({ containers: [first] }) => first?.docker.startContainer(first.containerId),
    )),
  )
  const unconfirmed = await awaitReplicas(control, withoutProblems(idle, problems), {
    judge: async (view, target) =>
      (await findStartObstacle(control, view)) ?? judgeStart(view.status, target.view?.status),
    timeoutMs: remainingMs(deadline),
    timeoutText: 'has not started in time',
  })
  return [...problems, ...unconfirmed]
}

const remainingMs = (deadline: number | undefined): number | undefined =>
  deadline === undefined ? undefined : Math.max(0, deadline - performance.now())

/** A job's host starts it only once for each `up`. */
export const isJobThatHasRun = (target: ReplicaTarget): boolean =>
  isJob(target) && target.view?.run?.state !== 'pending'

const isStartedByHost = (target: ReplicaTarget): boolean =>
  takesRequests(target) && !isJobThatHasRun(target)

const findStartProblem = (target: ReplicaTarget): ReplicaProblem | [] => {
  if (!target.engine) return outOfReach(target)
  const { stuck, steps, status } = target.view ?? {}
  if (stuck && !status)
    return { target, message: `${target.container} does not run: ${stuck}`, steps }
  if (target.containers.length > 0 || isStartedByHost(target)) return []
  if (!isJobThatHasRun(target)) return []
  const hint = [{ text: 'run it again with', command: `serfnode up ${target.service}` }]
  return { target, message: `${targetName(target)} is a job whose container is gone`, hint }
}

/** Waits until the replicas get connections or have completed, and fails for one that exits. */
export const awaitReady = (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  deadline: number | undefined,
): Promise<ReplicaProblem[]> =>
  awaitReplicas(control, targets, {
    judge: ({ ready, status }) => {
      if (status?.health?.status === 'unhealthy') return 'is unhealthy'
      const hasExited = ['backoff', 'failed', 'stopped'].includes(status?.state ?? '')
      return ready || (hasExited && `is not running: ${status?.last_reason}`)
    },
    timeoutMs: remainingMs(deadline),
    timeoutText: 'is not ready in time',
  })
