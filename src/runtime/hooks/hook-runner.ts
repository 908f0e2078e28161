// Runs the hooks of a reconciler's tasks. `pre_start` and `post_start` are background jobs without a
// deadline, because a migration may take long; they are cancelled when their container is stopped,
// replaced or removed. `pre_stop` is part of the step that stops the container.
import { isDockerError } from '../../drivers/docker/errors.ts'
import { describeError } from '../../lib/errors.ts'
import { createKeyedJobs } from '../../lib/keyed-jobs.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import type { HookKind } from '../../spec/service/hooks.ts'
import { isFinalState } from '../../spec/task/status.ts'
import type { RuntimeDocker } from '../docker.ts'
import { isUp, type ObservedContainer, runKey } from '../observed-container.ts'
import type { PlannedTask } from '../reconciler/plan-types.ts'
import { removeInitContainers } from '../remove-container.ts'
import { runExecHooks, runPreStop } from './exec-hooks.ts'
import { HookError } from './hook-error.ts'
import {
  createHookJournal,
  type HookCursor,
  type HookProgress,
  type HookRecord,
} from './hook-journal.ts'
import { readHookLabel } from './hook-label.ts'
import { awaitsPostStart } from './hook-state.ts'
import { type InitRequest, runInitHooks } from './init-hooks.ts'

type HookRunnerOptions = {
  docker: RuntimeDocker
  /** By run key. The runner keeps them up to date, and saves them in `journalFile`. */
  records: Map<string, HookRecord>
  journalFile?: string | undefined
  /** A hook has succeeded or failed. */
  onProgress(): void
  log: Logger
  signal: AbortSignal
}

type InitJob = InitRequest & { includesShared: boolean }

const ENGINE_BACKOFF = { firstMs: 500, maxMs: 10_000 }
const PRE_START_BACKOFF = { firstMs: 10_000, maxMs: 300_000 }

export const createHookRunner = (options: HookRunnerOptions) => {
  const { docker, onProgress, log, signal } = options
  const journal = createHookJournal(options.records, options.journalFile, (error) =>
    log.warn({ error: describeError(error) }, 'could not save which hooks have run'),
  )

  const openCursor = (
    container: ObservedContainer,
    kind: HookKind,
    initial: HookProgress = { next: 0 },
  ): HookCursor => ({
    progress: journal.records().get(runKey(container))?.[kind] ?? initial,
    save: (progress) => journal.update(runKey(container), { [kind]: progress }).then(onProgress),
  })

  const recordFailure = (container: ObservedContainer, kind: HookKind, error: unknown) => {
    const text = describeError(error)
    const failure =
      error instanceof HookError
        ? { reason: text, lines: error.lines }
        : { reason: `${kind}: ${text}`, lines: [] }
    log.warn(
      { child: container.taskId, output: failure.lines },
      `${container.name}: ${failure.reason}`,
    )
    const { progress, save } = openCursor(container, kind)
    return save({ ...progress, failure })
  }

  /** A hook that was killed together with its container has not failed. */
  const hasRunEnded = async (container: ObservedContainer): Promise<boolean> => {
    const { State } = await docker.inspectContainer(container.id)
    return !State.Running || Date.parse(State.StartedAt) !== container.startedAt
  }

  /** As in Compose, a failed hook is not retried, and the container keeps running. */
  const postStartJobs = createKeyedJobs<ObservedContainer>(async (container, stop) => {
    const hooks = readHookLabel(container.labels).post_start
    for (let attempt = 0; !stop.aborted; await pause(backoffMs(attempt++, ENGINE_BACKOFF), stop)) {
      try {
        const cursor = openCursor(container, 'post_start')
        return await runExecHooks(docker, container.id, 'post_start', hooks, {
          cursor,
          signal: stop,
        })
      } catch (error) {
        // A conflict means that the container is paused or has stopped.
        if (stop.aborted || isConnectionError(error) || isDockerError(error, 'conflict')) continue
        if (await hasRunEnded(container).catch(() => true)) continue
        return recordFailure(container, 'post_start', error)
      }
    }
  }, signal)

  /** A failed hook is retried, because after a failover nobody is there to run `up` again. */
  const preStartJobs = createKeyedJobs<InitJob>(async (job, stop) => {
    const { container, includesShared } = job
    const cleanUp = () => removeInitContainers(docker, container.id).catch(warnOfLeftover)
    for (let attempts = 0, failures = 0; !stop.aborted; ) {
      try {
        const cursor = openCursor(container, 'pre_start', { next: 0, includesShared })
        return await runInitHooks(docker, job, { cursor, signal: stop })
      } catch (error) {
        if (stop.aborted) break
        if (isConnectionError(error)) {
          await pause(backoffMs(attempts++, ENGINE_BACKOFF), stop)
          continue
        }
        await cleanUp()
        if (!stop.aborted) await recordFailure(container, 'pre_start', error)
        await pause(backoffMs(failures++, PRE_START_BACKOFF), stop)
      }
    }
    // The next agent continues with the init container of this one.
    if (!signal.aborted) await cleanUp()
  }, signal)

  const warnOfLeftover = (error: unknown): void =>
    log.warn({ error: describeError(error) }, 'could not remove the container of a pre_start hook')

  /** A job outlasts a dependency that is unmet for a moment. */
  const findInitJob = ({ task, decision }: PlannedTask): [string, InitJob][] => {
    const { container, state, runsPreStart } = decision
    if (!container || !task.preStart || !task.desired) return []
    const isUnderWay = preStartJobs.items().some((job) => job.container.id === container.id)
    const { hooks, role } = task.preStart
    const job = { hooks, includesShared: role === 'run', container, desired: task.desired }
    return runsPreStart || (state === 'waiting' && isUnderWay) ? [[runKey(container), job]] : []
  }

  const findPostStartJob = ({ decision, hookRecord }: PlannedTask) =>
    decision.container &&
    awaitsPostStart(decision.container, hookRecord) &&
    !hookRecord?.post_start?.failure
      ? [[runKey(decision.container), decision.container] as const]
      : []

  /** Forgets past runs, and the unfinished `pre_start` of containers that are not going to start. */
  const tidyJournal = async (tasks: readonly PlannedTask[], runs: ReadonlySet<string>) => {
    const idle = new Set(tasks.flatMap(findIdleRun))
    for (const [key, { pre_start }] of [...journal.records()]) {
      const isAbandoned = pre_start && !pre_start.isDone && (idle.has(key) || !runs.has(key))
      if (isAbandoned) await removeInitContainers(docker, key.split(' ')[0] ?? '')
      if (!runs.has(key)) await journal.remove(key)
      else if (isAbandoned) await journal.update(key, { pre_start: undefined })
    }
  }
  let tidying: Promise<void> | undefined

  return {
    load: journal.load,
    /** Starts and cancels jobs to match a plan. `containers` are all that were observed. */
    sync: (tasks: readonly PlannedTask[], containers: readonly ObservedContainer[]): void => {
      preStartJobs.sync(new Map(tasks.flatMap(findInitJob)))
      postStartJobs.sync(new Map(tasks.flatMap(findPostStartJob)))
      for (const { decision, hookRecord } of tasks) {
        const { container, state } = decision
        if (!container || !isFinalState(state) || hookRecord?.hasEnded) continue
        if (readHookLabel(container.labels).has_pre_start)
          void journal.update(runKey(container), { hasEnded: true })
      }
      tidying ??= tidyJournal(tasks, new Set(containers.map(runKey)))
        .catch(warnOfLeftover)
        .finally(() => {
          tidying = undefined
        })
    },
    /** A failure is only logged: an update, a failover or `down` must not stop halfway. */
    preStop: async (container: ObservedContainer): Promise<void> => {
      const cursor = openCursor(container, 'pre_stop')
      if (cursor.progress.failure) return
      await runPreStop(docker, container, { cursor, signal }).catch((error: unknown) => {
        signal.throwIfAborted()
        return recordFailure(container, 'pre_stop', error)
      })
    },
  }
}

const findIdleRun = ({ task, decision: { container, state } }: PlannedTask): string[] =>
  container && (isFinalState(state) || isUp(container) || !task.preStart) ? [runKey(container)] : []

/** It says nothing about the hook, which may be running. */
const isConnectionError = (error: unknown): boolean =>
  isDockerError(error) && ['unreachable', 'timeout', 'closed'].includes(error.code)
