import { pause } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { DEFAULT_GRACE_S } from '../remove-container.ts'

// The engine needs a moment after SIGKILL.
const MARGIN_MS = 500
/** After a call that failed at stop; the list afterwards shows what must be tried again. */
export const RETRY_MS = 200

/**
 * Stops containers, given in start order, the last first, each with its grace as far as the deadline
 * allows. One that does not end in time is no longer waited for: it keeps its grace, and the one before it
 * gets its signal meanwhile. Resolves when all are down or the time is over; a stop that failed counts as
 * done.
 */
export const stopInReverse = async (
  docker: Pick<RuntimeDocker, 'stopContainer'>,
  containers: readonly ObservedContainer[],
  { until, now }: { until: number; now: () => number },
): Promise<void> => {
  const stops: Promise<unknown>[] = []
  const halfMs = (until - now()) / 2
  const order = [...containers].reverse()
  for (const [at, container] of order.entries()) {
    const leftMs = until - now()
    const allowedS = Math.max(0, Math.floor((leftMs - MARGIN_MS) / 1000))
    const timeoutS = Math.min(graceOf(container), allowedS)
    const stop = docker.stopContainer(container.id, { timeoutS }).catch(() => pause(RETRY_MS))
    stops.push(stop)
    const rest = order.slice(at + 1)
    if (rest.length > 0) await waitAtMost(stop, maxWaitForPreviousMs(rest, { leftMs, halfMs }))
  }
  await waitAtMost(Promise.all(stops), until - now())
}

/**
 * How long the containers in `rest` wait for the one before them. All have their signal after half of the
 * time, because the first ones, which others use, are the databases. With more time than they need
 * altogether, each waits until the one before it has had all of its grace.
 */
export const maxWaitForPreviousMs = (
  rest: readonly ObservedContainer[],
  { leftMs, halfMs }: { leftMs: number; halfMs: number },
): number => {
  const neededMs = rest.reduce((sum, one) => sum + graceOf(one) * 1000 + MARGIN_MS, 0)
  return Math.max((leftMs - halfMs) / rest.length, leftMs - neededMs)
}

const graceOf = ({ stopTimeoutS = DEFAULT_GRACE_S }: ObservedContainer): number => stopTimeoutS

/** What `work` comes to, waited for no longer than `ms`: then undefined. */
export const waitAtMost = async <T>(work: Promise<T>, ms: number): Promise<T | undefined> => {
  const timer = new AbortController()
  const over = pause(Math.max(0, ms), timer.signal).then(() => undefined)
  try {
    return await Promise.race([work, over])
  } finally {
    timer.abort()
  }
}
