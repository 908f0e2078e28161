// The one loop that keeps containers running, for children and replicas alike. Each pass observes
// the engine, asks a TaskSource for the desired tasks, plans, reports, and starts the planned steps
// in the background. Docker events, finished steps and timers trigger the next pass; errors back
// off.
import { createWaker, runTogether } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, monotonicNow } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import { createHookRunner } from '../hooks/hook-runner.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { createExecutor, type StepExecutor } from './executor.ts'
import { recordExitEvent } from './exit-events.ts'
import {
  finalStatesToPersist,
  inferFinalStates,
  readFinalStates,
  saveFinalStates,
} from './final-states.ts'
import { readLastLines } from './last-lines.ts'
import { recordManualAction } from './manual-actions.ts'
import {
  newMemory,
  type ReconcilerMemory,
  type TaskSet,
  trackTasks,
  updateHistory,
} from './memory.ts'
import { plan } from './plan.ts'
import type { PlannedTask } from './plan-types.ts'
import type { FinalStates } from './restart-policy.ts'
import { nextRestartRecords, readRestartRecords, saveRestartRecords } from './restart-records.ts'
import { createStartupProbes } from './startup-probes.ts'
import type { TaskOwner } from './task.ts'
import { recordProbeSuccess } from './task-history.ts'
import type { TaskResult } from './task-status.ts'
import { watchContainers } from './watch-containers.ts'

export type DesiredTasks = TaskSet & { owner: TaskOwner }

export type PassResult = {
  /** In the order of the desired tasks. */
  tasks: TaskResult[]
  hasFinalStatesChanged: boolean
}

/** Supplies tasks and receives their results. The methods are listed in the order of a pass. */
export type TaskSource<Observation, Desired extends DesiredTasks> = {
  /** Clean-up that must finish before anything is observed. */
  prepare?(): Promise<void>
  /** Reads from the engine. The result is discarded if a step finishes in the meantime. */
  observe(): Promise<Observation>
  desiredTasks(observation: Observation): Desired
  /**
   * Runs before the steps start. Returns the time at which the source needs another pass, if any.
   */
  report(desired: Desired, result: PassResult): number | undefined
  afterStepsStarted?(desired: Desired): Promise<void>
  onPassSucceeded?(): void
  /** `earlierFailures` counts the passes that failed in a row before this one. */
  onPassFailed(error: string, earlierFailures: number): void
}

/** What a source may use of its reconciler. */
export type ReconcilerHandle = Pick<StepExecutor, 'refreshMeFile'> & {
  memory: ReconcilerMemory
  /** Requests a pass now. */
  wake(): void
  /** Records that the container's current run has passed a readiness probe. */
  onProbeSuccess(container: ObservedContainer): void
}

type ReconcilerOptions = {
  docker: RuntimeDocker
  /** The label of the tasks' containers, as `key` or `key=value`. Their events trigger a pass. */
  label: string
  /** From when to replay events, in Unix ms. Default: from the call of `run`. */
  eventsSince?: number
  /** The longest time between passes, in case an event was lost. */
  resyncMs: number
  /** Where final states are saved for the next start of the node. */
  finalStatesFile?: string | undefined
  /** Nothing else remembers them, so they are guessed if that file is damaged. */
  infersFinalStates?: boolean
  /** Where the restarts of each container are saved for the next agent. */
  restartsFile?: string | undefined
  /** Where the progress of hooks is saved for the next agent. */
  hookJournalFile?: string | undefined
  /** While this is true, no final state is recorded. */
  ignoresFinalStates?: (() => boolean) | undefined
  log: Logger
  /** Ends the loop and leaves the containers as they are. */
  signal: AbortSignal
  /** Unix ms that never go backwards. */
  now?: (() => number) | undefined
  random?: (() => number) | undefined
}

const PASS_BACKOFF = { firstMs: 500, maxMs: 10_000 }

export const createReconciler = (options: ReconcilerOptions) => {
  const { docker, log, signal, random, finalStatesFile, restartsFile, now = monotonicNow } = options
  const waker = createWaker()
  const memory = newMemory()
  let lacksFinalStates = false
  const hooks = createHookRunner({
    docker,
    records: memory.hookRecords,
    journalFile: options.hookJournalFile,
    onProgress: waker.now,
    log,
    signal,
  })
  const executor = createExecutor({
    docker,
    memory,
    log,
    now,
    random,
    signal,
    preStop: hooks.preStop,
    onProgress: waker.now,
  })
  const onProbeSuccess = (container: ObservedContainer): void => {
    updateHistory(memory, container.taskId, (history) => recordProbeSuccess(history, container))
    waker.now()
  }
  const probes = createStartupProbes({ docker, onSuccess: onProbeSuccess, signal })

  /** One pass. Resolves to the time at which the next one is due. */
  const reconcile = async <Observation, Desired extends DesiredTasks>(
    source: TaskSource<Observation, Desired>,
  ): Promise<number> => {
    await source.prepare?.()
    const finishedBefore = executor.finishedCount()
    const observation = await source.observe()
    signal.throwIfAborted()
    // The observation may predate a step that has just finished, which would then be planned again.
    if (executor.finishedCount() !== finishedBefore) return now()

    const desired = source.desiredTasks(observation)
    if (lacksFinalStates) {
      lacksFinalStates = false
      await setFinalStates(new Map([...inferFinalStates(desired), ...memory.finalStates]))
    }
    const input = trackTasks(desired, memory, { now: now(), random })
    await readLastLines(docker, input.tasks, memory.lastLines)
    const { tasks, steps, wakeAt } = plan(input)
    probes.sync(tasks)
    hooks.sync(tasks, desired.containers)
    const hasFinalStatesChanged = await persistFinalStates(tasks)

    // Report first: a container must be out of service before a step stops it.
    const sourceWakeAt = source.report(desired, {
      tasks: tasks.map(toResult),
      hasFinalStatesChanged,
    })
    for (const step of steps) executor.start(step, desired.owner)
    await source.afterStepsStarted?.(desired)
    await persistRestarts(tasks, desired)
    return Math.min(wakeAt, sourceWakeAt ?? wakeAt)
  }

  const toResult = (planned: PlannedTask): TaskResult => ({
    ...planned,
    warnings: executor.warnings(planned.task.id),
    lastLines: memory.lastLines.get(planned.task.id)?.lines,
  })

  /** Resolves to whether they have changed. */
  const persistFinalStates = async (tasks: readonly PlannedTask[]): Promise<boolean> => {
    const finalStates = finalStatesToPersist(memory.finalStates, tasks)
    if (finalStates === memory.finalStates || options.ignoresFinalStates?.()) return false
    await setFinalStates(finalStates)
    return true
  }

  const setFinalStates = async (finalStates: FinalStates): Promise<void> => {
    memory.finalStates = finalStates
    if (!finalStatesFile) return
    await saveFinalStates(finalStatesFile, finalStates).catch((error: unknown) => {
      log.warn({ error: describeError(error) }, 'could not save which containers have finished')
    })
  }

  const persistRestarts = async (
    tasks: readonly PlannedTask[],
    { containers }: TaskSet,
  ): Promise<void> => {
    const records = nextRestartRecords(memory.restartRecords, tasks, containers)
    if (records === memory.restartRecords) return
    memory.restartRecords = records
    if (!restartsFile) return
    await saveRestartRecords(restartsFile, records).catch((error: unknown) => {
      log.debug({ error: describeError(error) }, 'could not save the numbers of restarts')
    })
  }

  const loop = async <Observation, Desired extends DesiredTasks>(
    source: TaskSource<Observation, Desired>,
    signal: AbortSignal,
  ): Promise<void> => {
    if (finalStatesFile) {
      const { states, isDamaged } = await readFinalStates(finalStatesFile)
      memory.finalStates = states
      lacksFinalStates = isDamaged && options.infersFinalStates === true
    }
    if (restartsFile) memory.restartRecords = await readRestartRecords(restartsFile)
    await hooks.load()
    for (let failures = 0; !signal.aborted; ) {
      let waitMs: number
      try {
        const wakeAt = await reconcile(source)
        waitMs = Math.min(options.resyncMs, Math.max(0, wakeAt - now()))
        failures = 0
        source.onPassSucceeded?.()
      } catch (error) {
        if (signal.aborted) return
        source.onPassFailed(describeError(error), failures)
        waitMs = backoffMs(failures++, PASS_BACKOFF, random)
      }
      await waker.next(waitMs, signal)
    }
  }

  const watchEvents = (signal: AbortSignal): Promise<void> =>
    watchContainers(docker, {
      label: options.label,
      since: (options.eventsSince ?? now()) / 1000,
      onOpen: waker.now,
      onBroken: waker.now,
      onEvent: (event) => {
        recordManualAction(memory.manualActions, event, executor.isStopping)
        recordExitEvent(memory.exitEvents, event, executor.isStopping)
        waker.now()
      },
      log,
      signal,
    })

  const handle: ReconcilerHandle = {
    memory,
    wake: waker.now,
    onProbeSuccess,
    refreshMeFile: executor.refreshMeFile,
  }
  return {
    ...handle,
    /**
     * Resolves once `signal` has aborted and the running steps have finished. Rejects only for a
     * bug.
     */
    run: async <Observation, Desired extends DesiredTasks>(
      source: TaskSource<Observation, Desired>,
    ): Promise<void> => {
      await runTogether(signal, [watchEvents, (signal) => loop(source, signal)])
      await executor.settled()
    },
  }
}
