import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pollUntil } from '../../lib/time.ts'
import { EventError } from './limits.ts'
import {
  lastReportedStates,
  processState,
  SUPERVISOR_EVENT,
  supervisorPayload,
  type WatchedChild,
} from './supervisor-payload.ts'
import type { EmitEvent, EventRecord } from './types.ts'

const SETTLE_CHECK_MS = 10

type SupervisorEventsOptions = {
  /** The member id. */
  node: string
  emit: EmitEvent
  /** The history from before this agent started. */
  records: readonly EventRecord[]
  /** If false, a child without a reported state is assumed unchanged since the previous agent. */
  isNewNode: boolean
  log: Logger
  signal: AbortSignal
  retryMs?: number
}

/**
 * Emits the 2015 event `supervisor` when a child's state changes. While events cannot be emitted,
 * only the latest state of each child is kept; the skipped ones are counted and logged.
 */
export const createSupervisorEvents = (options: SupervisorEventsOptions) => {
  const { node, emit, log, signal, retryMs = 1_000 } = options
  const reported = lastReportedStates(options.records, node)
  const pending = new Map<string, WatchedChild>()
  const wake = createWaker()
  let skipped = 0
  let emitting: string | undefined

  /** Resolves to 0 when done, or else to the milliseconds until the next attempt. */
  const report = async (child: WatchedChild): Promise<number> => {
    const from = reported.get(child.name) ?? 'STOPPED'
    const payload = supervisorPayload(child, from, node)
    if (!payload) return 0
    emitting = child.name
    try {
      await emit(SUPERVISOR_EVENT, Buffer.from(JSON.stringify(payload)), { origin: 'supervisor' })
      reported.set(child.name, processState(child, from))
      return 0
    } catch (error) {
      const isRateLimited = error instanceof EventError && error.code === 'rate'
      if (isRateLimited) return Number(error.facts['retry_after_ms'])
      log.debug(
        { child: child.name, error: describeError(error) },
        'could not send the event "supervisor" yet, trying again',
      )
      return retryMs
    } finally {
      emitting = undefined
    }
  }
  const logSkipped = (): void => {
    if (skipped === 0) return
    log.info(
      { events: skipped },
      'children changed quickly, so the event "supervisor" reports only their latest state',
    )
    skipped = 0
  }

  return {
    /** Takes the current state of the children. */
    update: (children: readonly WatchedChild[]): void => {
      for (const child of children) {
        const lastState = reported.get(child.name)
        if (lastState === undefined && !options.isNewNode) {
          reported.set(child.name, processState(child, 'STOPPED'))
          continue
        }
        const hasChanged = supervisorPayload(child, lastState ?? 'STOPPED', node) !== undefined
        const queued = pending.get(child.name)
        if (queued && queued.state !== child.state) skipped++
        // While a state is being emitted, a return to the previous state is a change, too.
        if (hasChanged || emitting === child.name) pending.set(child.name, child)
        else pending.delete(child.name)
      }
      if (pending.size > 0) wake.now()
    },
    /** Waits at most `ms` until all pending events are emitted. */
    settle: async (ms: number): Promise<void> => {
      const isIdle = (): boolean => pending.size === 0 && emitting === undefined
      await pollUntil(isIdle, { timeoutMs: ms, intervalMs: SETTLE_CHECK_MS, signal })
    },
    /** Emits pending events until the signal aborts. */
    run: async (): Promise<void> => {
      while (!signal.aborted) {
        let waitMs = 60_000
        for (const name of [...pending.keys()]) {
          const child = pending.get(name)
          if (!child) continue
          pending.delete(name)
          const retryIn = await report(child)
          if (retryIn === 0) continue
          const newer = pending.get(name)
          if (!newer) pending.set(name, child)
          else if (newer.state !== child.state) skipped++
          waitMs = retryIn
          break
        }
        if (pending.size === 0) logSkipped()
        await wake.next(waitMs, signal)
      }
    },
  }
}
