// How often the cluster may order. Let's Encrypt allows an account 5 failed validations of a name in
// an hour and 1,152 in a row, of which it forgives one a day; and 300 orders, then one in 36 s.
import { DAY_MS } from '../../lib/time.ts'
import type { OrderFailure } from '../../scheduler/ingress/certificate-records.ts'

const MINUTE_MS = 60_000
export const HOUR_MS = 60 * MINUTE_MS

const FIRST_PAUSES_MS = [30_000, 5 * MINUTE_MS, 15 * MINUTE_MS, 45 * MINUTE_MS]
const HOURLY_ATTEMPTS = 500
/** The period of the longest limit. */
const MAX_RETRY_AFTER_MS = 7 * DAY_MS

/** After `count` failures in a row. */
export const failurePauseMs = (count: number, retryAfterMs = 0): number =>
  Math.max(
    FIRST_PAUSES_MS[count - 1] ?? (count < HOURLY_ATTEMPTS ? HOUR_MS : DAY_MS),
    Math.min(retryAfterMs, MAX_RETRY_AFTER_MS),
  )

/** The time that must have passed since each of the last failures, so that five are spread over an hour. */
const REQUEST_SPACING_MS = [0, 0, 15 * MINUTE_MS, 30 * MINUTE_MS, HOUR_MS]
const MAX_REQUESTED_ATTEMPTS = 1_000

/** The newest first. A host that keeps no `earlier` has waited out the whole pause before its order. */
export const listFailureTimes = ({ at, count, earlier }: OrderFailure): number[] =>
  REQUEST_SPACING_MS.slice(0, count).map((_, index) =>
    index === 0 ? at : (earlier?.[index - 1] ?? at - failurePauseMs(count - 1)),
  )

/** The first time at which an `up` may have the order repeated. Without `setup`, the authority asked for the pause. */
export const earliestRetryAt = (failure: OrderFailure, clock: number): number => {
  if (failure.setup === undefined || failure.count >= MAX_REQUESTED_ATTEMPTS) return failure.retryAt
  const times = listFailureTimes(failure)
  const ends = REQUEST_SPACING_MS.map((ms, index) => ms && (times[index] ?? -ms) + ms)
  return Math.min(failure.retryAt, Math.max(clock, ...ends))
}

export const ORDER_BURST = 200
export const ORDER_REFILL_MS = MINUTE_MS

/** A budget is the time at which it is full again. */
export const spendBudget = (fullAt: number, clock: number, orders = 1): number =>
  Math.min(
    Math.max(fullAt, clock) + orders * ORDER_REFILL_MS,
    clock + ORDER_BURST * ORDER_REFILL_MS,
  )

export const nextOrderAt = (fullAt: number): number => fullAt - (ORDER_BURST - 1) * ORDER_REFILL_MS

export type OrderMethod = 'local' | 'http-01' | 'dns-01'

/** `atOnce` holds for the cluster. By DNS-01, a name and its wildcard use the same TXT record. */
export const ORDER_LIMITS: Readonly<Record<OrderMethod, { atOnce: number; timeoutMs: number }>> = {
  local: { atOnce: Number.POSITIVE_INFINITY, timeoutMs: 0 },
  'http-01': { atOnce: 4, timeoutMs: 3 * MINUTE_MS },
  'dns-01': { atOnce: 1, timeoutMs: 17 * MINUTE_MS },
}
