// Stops and kills replicas. A host stops its own. For a kill, the command signals the containers,
// after it has asked the host to keep the replicas stopped.

import { constants } from 'node:os'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import { isFinalState } from '../../spec/task/status.ts'
import { listEngineContainers, type ProjectContainer } from '../containers/project-containers.ts'
import { takeLastCopies } from '../volumes/copy-now.ts'
import { awaitReplicas } from './await-replicas.ts'
import { attemptEach, type ReplicaControl, withoutProblems } from './replica-control.ts'
import {
  hasProcess,
  isAtRest,
  outOfReach,
  type ReplicaProblem,
  type ReplicaTarget,
  takesRequests,
} from './replica-target.ts'
import { inStartOrder } from './service-graph.ts'
import { stopByEngine, stopByHost } from './stop-with-hooks.ts'

export type StopOptions = {
  /** Default: the service's `stop_grace_period`. */
  timeoutS?: number | undefined
  /** Stops a member even if its service needs it. */
  allowOutage?: boolean | undefined
  /** The caller takes the last copies itself. */
  skipsCopies?: boolean | undefined
  onDone?: ((target: ReplicaTarget) => void) | undefined
}

/** How long the report of a stop may take to reach this host. */
const REPORT_TIMEOUT_MS = 60_000

const { SIGINT, SIGQUIT, SIGTERM, SIGKILL } = constants.signals

/** Dependents first. They stay stopped until `start` or `up`, and their standby copies are renewed. */
export const stopReplicas = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  { timeoutS, allowOutage, skipsCopies, onDone }: StopOptions = {},
): Promise<ReplicaProblem[]> => {
  const problems: ReplicaProblem[] = []
  const stop = { action: 'shutdown', timeoutS } as const
  // Whoever stops a whole service wants it offline.
  const allowsOutage = ({ project, service }: ReplicaTarget): boolean => {
    const isOwn = (each: Pick<ReplicaTarget, 'project' | 'service'>): boolean =>
      each.project === project && each.service === service
    const count = control.placement?.replicas.filter(isOwn).length ?? 0
    return allowOutage === true || targets.filter(isOwn).length >= count
  }
  for (const group of inStartOrder(targets, await control.services()).toReversed()) {
    const others = group.filter((target) => !takesRequests(target))
    const failures = await Promise.all([
      stopByHost(control, group.filter(takesRequests), stop, allowsOutage),
      halt(control, others, (container) => stopByEngine(container, stop, control.context.signal)),
    ])
    problems.push(...(await confirmStops(control, group, failures.flat())))
    for (const target of withoutProblems(group, problems)) onDone?.(target)
  }
  const { node: local, placement, context } = control
  const stopped = withoutProblems(targets, problems)
  if (!local || !placement || skipsCopies || !stopped[0]) return problems
  const keys = stopped.map(({ project, service }) => toServiceKey(project, service))
  const uncopied = await takeLastCopies(
    { local, placement },
    ({ services }) => services.some((key) => keys.includes(key)),
    context,
  )
  const { message, hint } = uncopied ?? {}
  return message ? [...problems, { target: stopped[0], message, ...(hint && { hint }) }] : problems
}

/** Ends the containers with `end`, and has their hosts keep them stopped. */
const halt = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  end: (container: ProjectContainer) => Promise<void>,
): Promise<ReplicaProblem[]> => {
  // Even one that looks stopped may have been started a moment ago.
  const told = targets.filter(takesRequests)
  const problems = [
    ...targets.flatMap(findStopProblem),
    ...(await control.request(told, { action: 'stop' })),
  ]
  const failures = await attemptEach(
    withoutProblems(targets, problems),
    control.context,
    (target) =>
      currentContainers(target).then((containers) =>
        Promise.all(containers.filter(hasProcess).map(end)),
      ),
  )
  return [...problems, ...failures]
}

/** Adds to `problems` the other replicas that are not seen to be stopped. */
const confirmStops = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  problems: readonly ReplicaProblem[],
): Promise<ReplicaProblem[]> => [
  ...problems,
  ...(await awaitReplicas(control, withoutProblems(targets.filter(takesRequests), problems), {
    judge: ({ status }) => isFinalState(status?.state),
    timeoutMs: REPORT_TIMEOUT_MS,
    timeoutText: 'has not stopped',
  })),
]

const findStopProblem = (target: ReplicaTarget): ReplicaProblem | [] => {
  if (isAtRest(target)) return []
  return target.engine ? [] : outOfReach(target)
}

/** Its host may have started another container before it took the request. */
const currentContainers = async (target: ReplicaTarget): Promise<readonly ProjectContainer[]> => {
  const { engine, project, service, number } = target
  if (!engine || !takesRequests(target)) return target.containers
  return listEngineContainers(engine, { project, services: [service], index: number })
}

/** `HUP`, `SIGHUP` and `1` are the same signal. Undefined for one that has no number here. */
export const signalNumber = (signal: string): number | undefined => {
  if (/^\d+$/.test(signal)) return Number(signal)
  const name = signal.toUpperCase().replace(/^(SIG)?/, 'SIG')
  return Object.entries(constants.signals).find(([known]) => known === name)?.[1]
}

/**
 * Sends a signal to all at once. A replica stays stopped if a signal that asks for that ends it.
 * After any other, such as SIGHUP, its restart policy applies.
 */
export const killReplicas = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  { signal, onDone }: { signal: string } & Pick<StopOptions, 'onDone'>,
): Promise<ReplicaProblem[]> => {
  const problems =
    signalNumber(signal) === SIGKILL
      ? await confirmStops(
          control,
          targets,
          await halt(control, targets, (each) => killContainer(each, 'SIGKILL')),
        )
      : await sendSignal(control, targets, signal)
  for (const target of withoutProblems(targets, problems)) onDone?.(target)
  return problems
}

const sendSignal = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  signal: string,
): Promise<ReplicaProblem[]> => {
  const isTerminating = [SIGINT, SIGQUIT, SIGTERM].includes(signalNumber(signal) ?? 0)
  const ending = isTerminating ? targets : []
  const problems = [
    ...targets.filter(({ engine }) => !engine).map(outOfReach),
    ...(await control.request(ending.filter(takesRequests), { action: 'stop' })),
  ]
  const failures = await attemptEach(
    withoutProblems(targets, problems),
    control.context,
    (target) =>
      Promise.all(target.containers.filter(hasProcess).map((each) => killContainer(each, signal))),
  )
  return [...problems, ...failures]
}

const killContainer = ({ docker, containerId }: ProjectContainer, signal: string): Promise<void> =>
  ignoreNotFound(docker.killContainer(containerId, signal)).catch((error: unknown) => {
    // It has just exited by itself.
    if (!isDockerError(error, 'conflict')) throw error
  })
