// What happens to one task. Each rule returns a decision, or undefined to pass the task on to the
// next rule.

import { AWAITS_PRE_START, RUNS_POST_START, RUNS_PRE_START } from '../../spec/service/hooks.ts'
import { isFinalState } from '../../spec/task/status.ts'
import { awaitsPostStart, awaitsPreStart } from '../hooks/hook-state.ts'
import { isUp, type ObservedContainer } from '../observed-container.ts'
import {
  type DependencyContext,
  unmetCreateDependencies,
  unmetStartDependencies,
} from './dependencies.ts'
import { unhealthyRestartAt } from './health-policy.ts'
import type { TaskDecision } from './plan-types.ts'
import { findFinalState } from './restart-policy.ts'
import { OWNER_EXIT_LAG_MS } from './shared-namespaces.ts'
import { crashesEndAt, STABLE_MS } from './task-history.ts'
import { isUpToDate, primaryContainer, type TrackedTask } from './tracked-task.ts'

type RuleContext = TrackedTask & DependencyContext
type ContainerRule = (
  context: RuleContext,
  container: ObservedContainer,
) => TaskDecision | undefined

/** A registry that hangs must not keep later tasks from starting. */
export const MAX_PULL_HOLD_MS = 60_000

/** How often a task's progress is read. */
const PROGRESS_MS = 3_000

export const decide = (context: RuleContext): TaskDecision => {
  const container = primaryContainer(context)
  if (!container) return awaitActiveStep(context) ?? leaveEnded(context) ?? createContainer(context)
  const decision =
    awaitActiveStep(context) ??
    leaveEnded(context) ??
    stopWithoutNamespace(context, container) ??
    refreshImage(context, container) ??
    replaceOutdated(context, container) ??
    leavePaused(context, container) ??
    reattachNetwork(context, container) ??
    restartUnhealthy(context, container) ??
    awaitPostStart(context, container) ??
    keepRunning(context, container) ??
    awaitExit(context, container) ??
    awaitOwnersExit(context, container) ??
    leaveCreated(context, container) ??
    leaveFinished(context, container) ??
    startContainer(context, container)
  return { container, ...decision }
}

/** A task has at most one step at a time. */
const awaitActiveStep = ({ activeStep, history, input }: RuleContext): TaskDecision | undefined => {
  if (!activeStep) return undefined
  if (activeStep.state !== 'pulling') return { state: activeStep.state }
  const holdEndsAt = activeStep.since + MAX_PULL_HOLD_MS
  return {
    // The old container keeps running while the image of its replacement is pulled.
    state: history.run ? 'running' : 'pulling',
    ...(holdEndsAt > input.now && { wakeAt: holdEndsAt }),
  }
}

const leaveEnded = ({ task: { desiredState } }: RuleContext): TaskDecision | undefined =>
  isFinalState(desiredState) ? { state: desiredState } : undefined

const createContainer = (context: RuleContext): TaskDecision => {
  const { task, history, containers, input } = context
  const delay =
    awaitDependencies(context, 'create') ??
    awaitBackoff(Math.max(history.notBefore, history.image.notBefore), input.now)
  if (delay) return delay
  const { desired } = task
  if (!desired) return { state: 'waiting', waitingFor: unmetCreateDependencies(context) }
  return { state: 'starting', step: { type: 'create', task, desired, replaces: containers } }
}

/** It starts again, in the new namespaces, as soon as their owners run. */
const stopWithoutNamespace: ContainerRule = (
  { task, history, namespaceLoss, input },
  container,
) => {
  if (!namespaceLoss || !isUp(container)) return undefined
  const step = { type: 'stop', task, container } as const
  return awaitBackoff(history.notBefore, input.now) ?? { state: 'stopping', step }
}

/**
 * `pull: always` asks the registry at each start of the node, not only when a container is created.
 */
const refreshImage: ContainerRule = ({ task, history, input }, { startedAt }) => {
  const ranBeforeDowntime = startedAt > 0 && startedAt < input.downtimeEndedAt
  if (task.pull !== 'always' || !ranBeforeDowntime || history.image.isRefreshed) return undefined
  return { state: 'pulling', step: { type: 'refresh-image', task } }
}

/** The old container stays up until the new one can be created. */
const replaceOutdated: ContainerRule = (context, container) => {
  if (isUpToDate(context.task, container, context.input.downtimeEndedAt)) return undefined
  const decision = createContainer(context)
  return decision.step || !isUp(container) ? decision : { ...decision, state: 'running' }
}

const leavePaused: ContainerRule = (_, { status }) =>
  status === 'paused' ? { state: 'paused' } : undefined

/** A container that kept running while its node restarted is left in a dead network namespace. */
const reattachNetwork: ContainerRule = ({ task, history, input }, container) => {
  const hasLostNetwork =
    task.sharesNodeNetwork && isUp(container) && container.startedAt < input.downtimeEndedAt
  if (!hasLostNetwork || history.reattachedId === container.id) return undefined
  const step = { type: 'reattach', task, container } as const
  return awaitBackoff(history.notBefore, input.now) ?? { state: 'starting', step }
}

/** Restarts a container that has been unhealthy for longer than its health policy allows. */
const restartUnhealthy: ContainerRule = ({ task, history, input }, container) => {
  if (!isUp(container) || !history.run) return undefined
  if (unhealthyRestartAt(history.health, task.restartUnhealthy) > input.now) return undefined
  return { state: 'starting', step: { type: 'restart-unhealthy', task, container } }
}

/** The hooks run in the background, and their end triggers the next pass. */
const awaitPostStart: ContainerRule = (context, container) =>
  awaitsPostStart(container, context.hookRecord)
    ? { ...keepRunning(context, container), state: 'running', waitingFor: [RUNS_POST_START] }
    : undefined

/** Wakes up when the run has settled, when it has become stable or recovered, or when an unhealthy restart is due. */
const keepRunning: ContainerRule = ({ task, history, input }, container) => {
  if (!isUp(container)) return undefined
  if (!history.run) return { state: 'running' }
  const stableAt = history.failures > 0 ? history.run.since + STABLE_MS : 0
  const restartAt = unhealthyRestartAt(history.health, task.restartUnhealthy)
  // The engine sends no event when only the output of a health check changes.
  const hasProgress = task.reportsProgress && container.health?.status !== 'healthy'
  const progressAt = hasProgress ? input.now + PROGRESS_MS : 0
  const deadlines = [history.run.upAt, stableAt, restartAt, crashesEndAt(history), progressAt]
  const wakeAt = Math.min(...deadlines.filter((at) => at > input.now))
  return { state: 'running', ...(wakeAt < Number.POSITIVE_INFINITY && { wakeAt }) }
}

/** Covers `removing`, and Podman's `stopping` and `stopped`, in which a start would come too early. */
const awaitExit: ContainerRule = (_, { status }) =>
  status === 'created' || status === 'exited' ? undefined : { state: 'stopping' }

const awaitOwnersExit: ContainerRule = ({ namespaceLoss }, { finishedAt }) =>
  namespaceLoss === 'uncertain'
    ? { state: 'stopping', wakeAt: finishedAt + OWNER_EXIT_LAG_MS }
    : undefined

const leaveCreated: ContainerRule = ({ task }, { status }) =>
  task.desiredState === 'created' && status === 'created' ? { state: 'stopped' } : undefined

const leaveFinished: ContainerRule = (context, container) => {
  if (context.task.desiredState === 'running') return undefined
  const state = findFinalState(context, container, context.input)
  return state && { state }
}

const startContainer = (context: RuleContext, container: ObservedContainer): TaskDecision => {
  const { task, history, input } = context
  const delay =
    awaitDependencies(context, 'start') ??
    awaitOwners(context) ??
    awaitBackoff(history.notBefore, input.now)
  const step = { type: 'start', task, container } as const
  return delay ?? awaitPreStart(context, container) ?? { state: 'starting', step }
}

const awaitPreStart: ContainerRule = ({ task, hookRecord }, container) => {
  if (!awaitsPreStart(task, container, hookRecord)) return undefined
  if (!task.preStart) return { state: 'waiting', waitingFor: ['its replacement'] }
  return task.preStart.role === 'wait' && !hookRecord?.pre_start
    ? { state: 'waiting', waitingFor: [AWAITS_PRE_START] }
    : { state: 'starting', waitingFor: [RUNS_PRE_START], runsPreStart: true }
}

const awaitDependencies = (
  context: RuleContext,
  step: 'create' | 'start',
): TaskDecision | undefined => {
  const waitingFor = unmetStartDependencies(context, step)
  return waitingFor.length > 0 ? { state: 'waiting', waitingFor } : undefined
}

const awaitOwners = ({ namespaceLoss }: RuleContext): TaskDecision | undefined =>
  namespaceLoss === 'gone'
    ? { state: 'waiting', waitingFor: ['the container whose namespace or mount it uses'] }
    : undefined

const awaitBackoff = (until: number, now: number): TaskDecision | undefined =>
  until > now ? { state: 'backoff', nextTry: until, wakeAt: until } : undefined
