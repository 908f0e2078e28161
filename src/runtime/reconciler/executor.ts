// Runs the planner's steps in the background, at most one per task, and records their outcomes in
// the reconciler's memory.
import { hasCause } from '../../drivers/docker/causes.ts'
import { findEngineHint } from '../../drivers/docker/diagnose.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import { TaskError } from '../errors.ts'
import { findHostFault } from '../health/find-host-fault.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { getHistory, type ReconcilerMemory, updateHistory } from './memory.ts'
import type { ReconcileStep } from './plan-types.ts'
import { executeStep, type StepContext, writeMeFile } from './steps.ts'
import type { Task, TaskOwner } from './task.ts'
import {
  type BackoffClock,
  recordFailure,
  recordImageFailure,
  recordImageReady,
  type TaskHistory,
} from './task-history.ts'

/** The engine's event for an action of ours arrives a little after its response. */
const EVENT_LAG_MS = 2000
const REMOVE_RETRY_MS = 5000

const UNHEALTHY_REASON = 'restarted because it was unhealthy'
const NAMESPACE_REASON = 'the container whose namespace or mount it uses has stopped'

export type StepExecutor = {
  /** Starts the step, unless one is already running for the same task or container. */
  start: (step: ReconcileStep, owner: TaskOwner) => void
  /** Rewrites /me.json in a running container. */
  refreshMeFile: (task: Task, container: ObservedContainer) => void
  /** Whether we are stopping, restarting or removing this container, or have just done so. */
  isStopping: (containerId: string) => boolean
  warnings: (taskId: string) => string[]
  /** How many steps have finished so far. */
  finishedCount: () => number
  /** Resolves when the running steps have finished. */
  settled: () => Promise<void>
}

export const createExecutor = (options: {
  docker: RuntimeDocker
  memory: ReconcilerMemory
  log: Logger
  now: () => number
  random?: (() => number) | undefined
  signal: AbortSignal
  preStop: StepContext['preStop']
  /** A step has finished or changed its state. */
  onProgress: () => void
}): StepExecutor => {
  const { docker, memory, log, now, random, signal, onProgress } = options
  const running = new Set<Promise<void>>()
  const stoppingUntil = new Map<string, number>()
  const warnings = new Map<string, Map<string, string>>()
  let finishedCount = 0

  const setWarning = (taskId: string, topic: string, text?: string): void => {
    const byTopic = warnings.get(taskId) ?? new Map<string, string>()
    if (text === undefined) byTopic.delete(topic)
    else byTopic.set(topic, text)
    warnings.set(taskId, byTopic)
  }

  const createContext = (step: ReconcileStep, owner: TaskOwner, stopped: string[]): StepContext => {
    const taskId = stepTaskId(step)
    return {
      docker,
      owner,
      isImageReady: getHistory(memory, taskId).image.isReady,
      lastContainer: memory.lastContainers.get(taskId),
      signal,
      preStop: options.preStop,
      onState: (state) => {
        memory.activeSteps.set(stepKey(step), { state, since: now() })
        onProgress()
      },
      onImageReady: () => updateHistory(memory, taskId, recordImageReady),
      onWarning: (topic, text) => setWarning(taskId, topic, text),
      onStopping: (containerId) => {
        stopped.push(containerId)
        stoppingUntil.set(containerId, Number.POSITIVE_INFINITY)
      },
    }
  }

  const handleFailure = async (step: ReconcileStep, error: unknown): Promise<void> => {
    if (step.type === 'remove' || step.type === 'discard') {
      const fields = { container: step.container.name, error: describeError(error) }
      log.warn(fields, 'could not remove a container; retrying')
      return pause(REMOVE_RETRY_MS, signal)
    }
    const clock = { now: now(), random }
    updateHistory(memory, step.task.id, (history) => recordStepFailure(history, step, error, clock))
  }

  const execute = async (step: ReconcileStep, owner: TaskOwner): Promise<void> => {
    const taskId = stepTaskId(step)
    const stopped: string[] = []
    try {
      updateHistory(memory, taskId, (history) => recordStepStart(history, step))
      await executeStep(step, createContext(step, owner, stopped))
      updateHistory(memory, taskId, (history) => recordStepSuccess(history, step))
      // Otherwise the task's next container would mark its volumes again, even if a user has
      // disowned them meanwhile.
      if (step.type === 'remove' && memory.lastContainers.get(taskId)?.id === step.container.id)
        memory.lastContainers.delete(taskId)
      const message = describeSuccess(step)
      if (message) log.info({ child: taskId, step: step.type }, message)
    } catch (error) {
      if (!signal.aborted) await handleFailure(step, error)
    } finally {
      for (const id of stopped) stoppingUntil.set(id, now() + EVENT_LAG_MS)
    }
  }

  const track = (work: Promise<void>): void => {
    const tracked = work.finally(() => running.delete(tracked))
    running.add(tracked)
  }

  return {
    start(step, owner) {
      const key = stepKey(step)
      if (memory.activeSteps.has(key)) return
      memory.activeSteps.set(key, { state: 'starting', since: now() })
      const work = execute(step, owner).finally(() => {
        memory.activeSteps.delete(key)
        finishedCount++
        onProgress()
      })
      track(work)
    },
    refreshMeFile(task, container) {
      const onWarning = (topic: string, text?: string): void => setWarning(task.id, topic, text)
      track(writeMeFile(task, container, { docker, onWarning }))
    },
    isStopping(containerId) {
      const until = stoppingUntil.get(containerId)
      if (until !== undefined && until < now()) stoppingUntil.delete(containerId)
      return stoppingUntil.has(containerId)
    },
    warnings: (taskId) => [...(warnings.get(taskId)?.values() ?? [])],
    finishedCount: () => finishedCount,
    async settled() {
      await Promise.all(running)
    },
  }
}

const stepTaskId = (step: ReconcileStep): string =>
  step.type === 'remove' ? step.container.taskId : step.task.id

/** A removal is keyed by its container, so that it does not block the task's other steps. */
const stepKey = (step: ReconcileStep): string =>
  step.type === 'remove' ? step.container.id : step.task.id

const recordStepStart = (history: TaskHistory, { type }: ReconcileStep): TaskHistory =>
  type === 'start' || type === 'reattach' || type === 'restart-unhealthy'
    ? { ...history, isStartRequested: true }
    : history

const recordStepSuccess = (history: TaskHistory, step: ReconcileStep): TaskHistory => {
  switch (step.type) {
    case 'create': {
      const reason = describeReplacement(step) ?? 'its container was removed'
      // The next create checks the image again: by then it may be gone or outdated.
      return recordImageReady(history.hasStarted ? withReason(history, reason) : history, false)
    }
    case 'reattach':
      return {
        ...withReason(history, 'its node has a new network'),
        reattachedId: step.container.id,
      }
    case 'stop':
      return withReason(history, NAMESPACE_REASON)
    case 'restart-unhealthy': {
      const { health } = history
      return {
        ...withReason(history, UNHEALTHY_REASON),
        ...(health && { health: { ...health, restarts: health.restarts + 1 } }),
      }
    }
    default:
      return history
  }
}

const recordStepFailure = (
  history: TaskHistory,
  step: ReconcileStep,
  error: unknown,
  clock: BackoffClock,
): TaskHistory => {
  const hint = findEngineHint(error)
  const reason = hint ? `${describeError(error)} (${hint})` : describeError(error)
  if (error instanceof TaskError && error.code === 'image') {
    return recordImageFailure(history, reason, clock)
  }
  // The image may have been removed since it was last checked.
  const mayHaveLostImage = step.type === 'create' && isDockerError(error, 'not-found')
  const code = findHostFault(error) ?? (hasCause(error, 'port-in-use') ? 'port-in-use' : 'other')
  return recordFailure(
    mayHaveLostImage ? recordImageReady(history, false) : history,
    { code, reason },
    clock,
  )
}

/**
 * Records why we restarted a task that did not fail. An ongoing failure is the more useful reason.
 */
const withReason = (history: TaskHistory, reason: string): TaskHistory =>
  history.failures > 0 ? history : { ...history, code: 'other', reason }

/** Undefined if the new container replaces none. */
const describeReplacement = ({
  task,
  desired,
  replaces: [replaced],
}: Extract<ReconcileStep, { type: 'create' }>): string | undefined => {
  if (!replaced) return undefined
  return replaced.specHash === desired.specHash && replaced.status !== 'dead'
    ? `recreated with a newer image ${task.image}`
    : 'recreated because it changed'
}

/** The log line for a step, unless the task's change of state already tells of it. */
const describeSuccess = (step: ReconcileStep): string | undefined => {
  switch (step.type) {
    case 'start':
    case 'refresh-image':
      return undefined
    case 'create': {
      const reason = describeReplacement(step)
      return reason && `child ${step.task.id}: ${reason}`
    }
    case 'restart-unhealthy':
      return `child ${step.task.id}: ${UNHEALTHY_REASON}`
    case 'reattach':
      return `child ${step.task.id}: restarted because its node has a new network`
    case 'stop':
      return `child ${step.task.id}: stopped, because ${NAMESPACE_REASON}`
    case 'discard':
      return `removed ${step.container.name} ahead of the container whose namespace it joins`
    case 'remove': {
      const { name, ownedVolumes } = step.container
      const hint = ownedVolumes.length > 0 ? '; its volumes are kept: see serfnode gc' : ''
      return `removed ${name}, which this node does not need${hint}`
    }
  }
}
