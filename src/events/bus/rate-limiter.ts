/** The rate that gossip delivers to all members without loss. Serf silently drops more. */
export const EVENTS_PER_SECOND = 10
export const EVENT_BURST = 50

type RateLimiterOptions = {
  /** A monotonic clock, in milliseconds. */
  now(): number
  perSecond?: number
  burst?: number
}

/** A token bucket that starts full. */
export const createRateLimiter = ({
  now,
  perSecond = EVENTS_PER_SECOND,
  burst = EVENT_BURST,
}: RateLimiterOptions) => {
  let tokens = burst
  let refilledAt = now()
  let reservedAt: number | undefined

  const take = (): number => {
    const time = now()
    tokens = Math.min(burst, tokens + ((time - refilledAt) * perSecond) / 1000)
    refilledAt = time
    if (tokens < 1) return Math.ceil(((1 - tokens) * 1000) / perSecond)
    tokens -= 1
    return 0
  }
  return {
    /** Takes a token and returns 0, or returns the milliseconds until one is available. */
    take,
    /**
     * Like `take` for a caller that retries: reserves the next token, so a flood cannot starve it.
     */
    takeReserved: (): number => {
      if (reservedAt === undefined) {
        const waitMs = take()
        if (waitMs === 0) return 0
        tokens -= 1
        reservedAt = refilledAt + waitMs
      }
      const remainingMs = Math.ceil(reservedAt - now())
      if (remainingMs > 0) return remainingMs
      reservedAt = undefined
      return 0
    },
  }
}

export type RateLimiter = ReturnType<typeof createRateLimiter>
