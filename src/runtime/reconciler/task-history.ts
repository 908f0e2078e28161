import { backoffMs } from '../../lib/time.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { exitReason } from './exit-reason.ts'
import { type HealthHistory, updateHealthHistory } from './health-policy.ts'
import type { ManualAction } from './manual-actions.ts'

const RESTART = { firstMs: 100, maxMs: 60_000 }
const IMAGE = { firstMs: 10_000, maxMs: 300_000 }
/** Up this long, a child has recovered. */
export const STABLE_MS = 10_000
// A kill may be the first half of `docker stop`, whose own event comes after the death.
const KILLED_HOLD_MS = 2_000
// At our own start the engine's replay of past events may still be under way.
const ADOPTED_HOLD_MS = 300
const SETTLE_MS = 300

/** What this agent remembers of one child; times in its own clock's ms. */
export type TaskHistory = {
  /** It ran once in this agent's life: order and needs hold it no longer. */
  started: boolean
  /** Exits and failed starts in a row. */
  failures: number
  /** Starts by us after the first. */
  restarts: number
  /** The last wait. */
  heldMs: number
  notBefore: number
  /** Why it last ended, could not start, or was started again. */
  reason?: string
  /** The exit that is counted already. */
  counted?: string
  /** The run that is on, since when, and from when it counts as up. `isChecked`: its health check succeeded. */
  run?: { key: string; since: number; upAt: number; isChecked?: boolean }
  /** Absent: it has no health check. */
  health?: HealthHistory
  /** We asked for the start that comes into view next. */
  asked: boolean
  /** The container that got the node's new network already. */
  reattached?: string
  /** `renewed`: the registry was asked for a newer one since the node started. */
  image: {
    ready: boolean
    failures: number
    notBefore: number
    reason?: string
    renewed?: boolean
  }
}

export const newHistory = (): TaskHistory => ({
  started: false,
  failures: 0,
  restarts: 0,
  heldMs: 0,
  notBefore: 0,
  asked: false,
  image: { ready: false, failures: 0, notBefore: 0 },
})

/** Tells one run of a container from the next. */
const runKey = ({ id, startedAt }: Pick<ObservedContainer, 'id' | 'startedAt'>): string =>
  `${id} ${startedAt}`

type Clock = { now: number; random?: (() => number) | undefined }

/**
 * The container is up. It counts as up for others after it has run as long as it was held back
 * last time, so that a crash loop does not flicker in the catalog; one we only found counts at once.
 */
export const recordRunning = (
  before: TaskHistory,
  container: ObservedContainer,
  { now }: Clock,
): TaskHistory => {
  const key = runKey(container)
  const { health: was, ...rest } = before
  const health = updateHealthHistory(was, container, now)
  const history = health === was ? before : { ...rest, ...(health && { health }) }
  if (history.run?.key === key) {
    const steady = now - history.run.since >= STABLE_MS
    return steady && history.failures > 0 ? { ...history, failures: 0, heldMs: 0 } : history
  }
  const settleMs = history.asked ? clamp(history.heldMs, SETTLE_MS, STABLE_MS) : 0
  const run = { key, since: now, upAt: now + settleMs }
  return { ...ran(history), run }
}

/** The health check of this run has succeeded, before the engine has said so. */
export const recordProbeSuccess = (
  history: TaskHistory,
  container: Pick<ObservedContainer, 'id' | 'startedAt'>,
): TaskHistory =>
  history.run?.key === runKey(container)
    ? { ...history, run: { ...history.run, isChecked: true } }
    : history

/** The container is down. An end before the node's own start was the node's doing: no failure. */
export const recordExit = (
  history: TaskHistory,
  container: ObservedContainer,
  {
    now,
    random,
    nodeStartedAt,
    hand,
  }: Clock & { nodeStartedAt: number; hand?: ManualAction | undefined },
): TaskHistory => {
  const counted = `${container.id} ${container.finishedAt}`
  const down = withoutRun(history)
  const old = container.finishedAt <= nodeStartedAt
  if (history.counted === counted || old || hand === 'stopped') return down
  const isOurRun = history.asked || history.started
  const long = container.finishedAt - container.startedAt >= STABLE_MS
  const atLeastMs = hand === 'killed' ? KILLED_HOLD_MS : isOurRun ? 0 : ADOPTED_HOLD_MS
  const from = { ...ran(down), counted, ...(long && { failures: 0 }) }
  return recordFailure(from, exitReason(container), { now, random, atLeastMs })
}

/** It has ended for good, and that is no failure. */
export const recordCompletion = (
  history: TaskHistory,
  container: ObservedContainer,
): TaskHistory => ({
  ...ran(withoutRun(history)),
  failures: 0,
  counted: `${container.id} ${container.finishedAt}`,
  reason: exitReason(container),
})

/** A start that the engine refused, or an exit: wait before the next try. */
export const recordFailure = (
  history: TaskHistory,
  reason: string,
  { now, random, atLeastMs = 0 }: Clock & { atLeastMs?: number },
): TaskHistory => {
  const heldMs = Math.max(atLeastMs, backoffMs(history.failures, RESTART, random))
  return {
    ...withoutRun(history),
    failures: history.failures + 1,
    heldMs,
    notBefore: now + heldMs,
    reason,
    asked: false,
  }
}

export const recordImageFailure = (
  history: TaskHistory,
  reason: string,
  { now, random }: Clock,
): TaskHistory => {
  const { failures } = history.image
  const notBefore = now + backoffMs(failures, IMAGE, random)
  return {
    ...history,
    image: { ...history.image, ready: false, failures: failures + 1, notBefore, reason },
  }
}

/** The image is there: the next create need not ask for it again. */
export const recordImageReady = (history: TaskHistory, ready = true): TaskHistory => ({
  ...history,
  image: { ready, failures: 0, notBefore: 0, renewed: true },
})

/** Whether the child counts as up at `now`. */
export const hasSettled = ({ run }: TaskHistory, now: number): boolean =>
  run !== undefined && now >= run.upAt

/** It came up, if only for a moment. */
const ran = (history: TaskHistory): TaskHistory => ({
  ...history,
  started: true,
  asked: false,
  restarts: history.restarts + (history.asked && history.started ? 1 : 0),
})

const withoutRun = ({ run: _, ...history }: TaskHistory): TaskHistory => history

const clamp = (value: number, low: number, high: number): number =>
  Math.min(high, Math.max(low, value))
