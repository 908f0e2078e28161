// What an agent remembers about one task: its runs, its failures and the backoff that follows them.
// The `record` functions are pure and return the next history.

import { clamp } from 'es-toolkit'
import { backoffMs } from '../../lib/time.ts'
import type { CodedReason, ReasonCode } from '../../spec/task/reason-code.ts'
import { exitReason, type ObservedContainer, runKey } from '../observed-container.ts'
import { type CrashStreak, recordCrash, recoveryMs } from './crash-loop.ts'
import { type HealthHistory, updateHealthHistory } from './health-policy.ts'
import type { ManualAction } from './manual-actions.ts'

const RESTART_BACKOFF = { firstMs: 100, maxMs: 60_000 }
const IMAGE_BACKOFF = { firstMs: 10_000, maxMs: 300_000 }
/** A container that has been up this long has recovered from its failures. */
export const STABLE_MS = 10_000
/** A kill may be the first half of `docker stop`, whose `stop` event follows the exit. */
const DELAY_AFTER_KILL_MS = 2_000
/** When the agent has just started, the engine may still be replaying past events. */
const DELAY_AFTER_ADOPTION_MS = 300
const MIN_SETTLE_MS = 300

/** Times are in ms on the agent's clock. */
export type TaskHistory = {
  /** It has run under this agent, so its `first-start` dependencies no longer apply. */
  hasStarted: boolean
  /** Consecutive exits and failed starts. */
  failures: number
  /** Starts after the first, in this version. */
  restarts: number
  crashes?: CrashStreak | undefined
  /** The spec hash of the container that `restarts` and `crashes` describe. */
  specHash?: string
  /** That container replaces another version and has not started yet. */
  isNewVersion?: boolean
  /** The length of the last backoff. */
  delayMs: number
  notBefore: number
  /** Why it last exited, could not start, or was restarted. */
  reason?: string
  code?: ReasonCode
  /** Identifies the last exit that was recorded, so that none is counted twice. */
  lastExit?: string
  /** The current run. It counts as up from `upAt`. */
  run?: { key: string; since: number; upAt: number; hasPassedProbe?: boolean }
  /** Absent without a health check. */
  health?: HealthHistory
  /** The next start that is observed was requested by us. */
  isStartRequested: boolean
  /** The container that has already been restarted into the node's new network. */
  reattachedId?: string
  /** The containers that the task had to join when this history began; see `Task.joins`. */
  joins?: string
  image: {
    /** The image is present, so the next create need not check or pull it. */
    isReady: boolean
    failures: number
    notBefore: number
    reason?: string
    /** The registry has been asked for a newer image since the node started. */
    isRefreshed?: boolean
  }
}

export type BackoffClock = { now: number; random?: (() => number) | undefined }

export const newHistory = (): TaskHistory => ({
  hasStarted: false,
  failures: 0,
  restarts: 0,
  delayMs: 0,
  notBefore: 0,
  isStartRequested: false,
  image: { isReady: false, failures: 0, notBefore: 0 },
})

/**
 * A container that we started counts as up once it has run for as long as its last backoff, so that
 * a crash loop does not flap in the catalog. An adopted container counts at once.
 */
export const recordRunning = (
  previous: TaskHistory,
  container: ObservedContainer,
  { now }: BackoffClock,
): TaskHistory => {
  const history = recordHealth(previous, container, now)
  const key = runKey(container)
  if (history.run?.key === key) {
    const isStable = history.failures > 0 && now - history.run.since >= STABLE_MS
    const current = now >= crashesEndAt(history) ? { ...history, crashes: undefined } : history
    return isStable ? { ...current, failures: 0, delayMs: 0 } : current
  }
  const settleMs = history.isStartRequested ? clamp(history.delayMs, MIN_SETTLE_MS, STABLE_MS) : 0
  const health = history.health && {
    ...history.health,
    wasHealthy: history.health.status === 'healthy',
  }
  return {
    ...recordStart(history),
    ...(health && { health }),
    run: { key, since: now, upAt: now + settleMs },
  }
}

/** When the current run will have ended the streak of crashes. Infinity without one of the two. */
export const crashesEndAt = ({ run, crashes }: TaskHistory): number =>
  run && crashes ? run.since + recoveryMs(crashes) : Number.POSITIVE_INFINITY

/** An update is no restart, and the crashes of one version say nothing about the next. */
export const recordVersion = (
  history: TaskHistory,
  { specHash }: ObservedContainer,
): TaskHistory => {
  if (history.specHash === specHash) return history
  if (history.specHash === undefined) return { ...history, specHash }
  const { health: _, ...rest } = history
  return { ...rest, specHash, restarts: 0, crashes: undefined, isNewVersion: true }
}

const recordHealth = (
  history: TaskHistory,
  container: ObservedContainer,
  now: number,
): TaskHistory => {
  const { health: previous, ...rest } = history
  const health = updateHealthHistory(previous, container, now)
  return health === previous ? history : { ...rest, ...(health && { health }) }
}

/** Ignored if the probe belongs to an earlier run. */
export const recordProbeSuccess = (
  history: TaskHistory,
  container: Pick<ObservedContainer, 'id' | 'startedAt'>,
): TaskHistory =>
  history.run?.key === runKey(container)
    ? {
        ...history,
        run: { ...history.run, hasPassedProbe: true },
        ...(history.health && { health: { ...history.health, wasHealthy: true } }),
      }
    : history

/** An exit is a failure unless the node's downtime or a manual stop caused it. */
export const recordExit = (
  history: TaskHistory,
  container: ObservedContainer,
  context: BackoffClock & { downtimeEndedAt: number; manualAction?: ManualAction | undefined },
): TaskHistory => {
  const { now, random, downtimeEndedAt, manualAction } = context
  const lastExit = exitKey(container)
  const exited = withoutRun(history)
  const isExpected = container.finishedAt <= downtimeEndedAt || manualAction === 'stopped'
  if (history.lastExit === lastExit || isExpected) return exited
  const wasStable = container.finishedAt - container.startedAt >= STABLE_MS
  const crashes = recordCrash(history.crashes, container)
  const counted = { ...recordStart(exited), lastExit, crashes, ...(wasStable && { failures: 0 }) }
  const minDelayMs = waitForStopEventMs(history, manualAction)
  return recordFailure(counted, toExit(container), { now, random, minDelayMs })
}

/** How long a restart waits in case the exit turns out to be a manual stop. */
const waitForStopEventMs = (history: TaskHistory, manualAction?: ManualAction): number => {
  if (manualAction === 'killed') return DELAY_AFTER_KILL_MS
  return history.isStartRequested || history.hasStarted ? 0 : DELAY_AFTER_ADOPTION_MS
}

/** The task has done its work. */
export const recordCompletion = (
  history: TaskHistory,
  container: ObservedContainer,
): TaskHistory => ({
  ...recordStart(withoutRun(history)),
  failures: 0,
  crashes: undefined,
  lastExit: exitKey(container),
  ...toExit(container),
})

/** A start by a user ends the backoff, restores all retries, and does not count as a restart. */
export const recordManualStart = (history: TaskHistory): TaskHistory => {
  if (history.run) return history
  const { restarts, lastExit, image } = history
  return { ...newHistory(), restarts, image, ...(lastExit !== undefined && { lastExit }) }
}

/** What went wrong in the namespaces of other containers says nothing about the new ones. */
export const recordJoins = (history: TaskHistory, ids: readonly string[]): TaskHistory => {
  const joins = ids.join()
  if (history.joins === undefined) return { ...history, joins }
  return history.joins === joins ? history : { ...newHistory(), image: history.image, joins }
}

/** Records a crash, or a step that the engine refused, and backs off. */
export const recordFailure = (
  history: TaskHistory,
  failure: CodedReason,
  { now, random, minDelayMs = 0 }: BackoffClock & { minDelayMs?: number },
): TaskHistory => {
  const delayMs = Math.max(minDelayMs, backoffMs(history.failures, RESTART_BACKOFF, random))
  return {
    ...withoutRun(history),
    failures: history.failures + 1,
    delayMs,
    notBefore: now + delayMs,
    ...failure,
    isStartRequested: false,
  }
}

export const recordImageFailure = (
  history: TaskHistory,
  reason: string,
  { now, random }: BackoffClock,
): TaskHistory => {
  const { failures } = history.image
  const notBefore = now + backoffMs(failures, IMAGE_BACKOFF, random)
  return {
    ...history,
    image: { ...history.image, isReady: false, failures: failures + 1, notBefore, reason },
  }
}

/**
 * Clears the image's failures. With `isReady` false, the next create checks for the image again.
 */
export const recordImageReady = (history: TaskHistory, isReady = true): TaskHistory => ({
  ...history,
  image: { isReady, failures: 0, notBefore: 0, isRefreshed: true },
})

/** Whether the current run has lasted long enough to count as up. */
export const hasSettled = ({ run }: TaskHistory, now: number): boolean =>
  run !== undefined && now >= run.upAt

/** The container has started, if only for a moment. */
const recordStart = ({ isNewVersion, ...history }: TaskHistory): TaskHistory => {
  const isRestart = history.isStartRequested && history.hasStarted && !isNewVersion
  const restarts = history.restarts + (isRestart ? 1 : 0)
  return { ...history, hasStarted: true, isStartRequested: false, restarts }
}

export const toExit = (container: ObservedContainer): CodedReason => ({
  code: 'exit',
  reason: exitReason(container),
})

const exitKey = ({ id, finishedAt }: ObservedContainer): string => `${id} ${finishedAt}`

const withoutRun = ({ run: _, ...history }: TaskHistory): TaskHistory => history
