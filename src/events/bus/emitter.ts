import { contentHash } from './event-id.ts'
import {
  encodeReference,
  hasReferencePrefix,
  payloadDigest,
} from './large-payloads/payload-reference.ts'
import type { PayloadStore } from './large-payloads/payload-store.ts'
import { checkEvent, EventError, MAX_LARGE_PAYLOAD_BYTES, maxPayloadBytes } from './limits.ts'
import { EVENT_BURST, EVENTS_PER_SECOND, type RateLimiter } from './rate-limiter.ts'
import type { EmitEvent } from './types.ts'

export type EmitterOptions = {
  /** Serf's connection for commands; throws when there is none. */
  serf(): { event(name: string, payload: Uint8Array): Promise<void> }
  rate: Pick<RateLimiter, 'take'>
  raised: PendingEvents
  /** Where large payloads are kept for the others to fetch. */
  large?: LargePayloadOptions | undefined
}

export type LargePayloadOptions = {
  bodies: Pick<PayloadStore, 'offer'>
  /** The member id of this node. */
  self: string
  /** Whether others can come for them. */
  isReady(): boolean
}

/** What was raised here and has not come back from Serf yet. */
export type PendingEvents = ReturnType<typeof createPendingEvents>

/** Serf gives an event that we raise back within milliseconds; later it was lost. */
const COMES_BACK_MS = 10_000

/** Remembers what this node raises, so that it is known again when Serf gives it back. */
export const createPendingEvents = (now: () => number) => {
  const waiting = new Map<string, { since: number; via: string | undefined }[]>()
  const drop = (hash: string, test: (at: number) => boolean): void => {
    const rest = (waiting.get(hash) ?? []).filter(({ since }, at) => !test(at) && isFresh(since))
    if (rest.length > 0) waiting.set(hash, rest)
    else waiting.delete(hash)
  }
  const isFresh = (since: number): boolean => now() - since < COMES_BACK_MS
  return {
    add: (hash: string, via: string | undefined): void => {
      for (const other of [...waiting.keys()]) drop(other, () => false)
      waiting.set(hash, [...(waiting.get(hash) ?? []), { since: now(), via }])
    },
    /** Takes the oldest one with this content away; undefined when there is none. */
    take: (hash: string): { via: string | undefined } | undefined => {
      drop(hash, () => false)
      const first = waiting.get(hash)?.[0]
      drop(hash, (at) => at === 0)
      return first
    },
  }
}

/** Raises user events within the limits of Serf, which itself drops without a word. */
export const createEmitter =
  ({ serf, rate, raised, large }: EmitterOptions): EmitEvent =>
  async (name, payload, { origin } = {}) => {
    const isLarge = payload.length > maxPayloadBytes(name) && large?.isReady() === true
    checkEvent(name, isLarge ? NOTHING : payload)
    if (isLarge) checkLarge(name, payload)
    if (hasReferencePrefix(payload)) {
      throw new EventError(
        'payload',
        `event ${name}: the payload begins with bytes that are reserved`,
      )
    }
    const connection = serf()
    const waitMs = rate.take()
    if (waitMs > 0) {
      const limits = `${EVENTS_PER_SECOND} events a second, ${EVENT_BURST} at once`
      throw tooMany(name, `a node can send ${limits}`, waitMs)
    }
    const sent = isLarge ? keep(name, payload, large) : payload
    const hash = contentHash(name, sent)
    // Before it is sent: Serf may give it back before it says that it has taken it.
    raised.add(hash, origin)
    try {
      await connection.event(name, sent)
    } catch (error) {
      raised.take(hash)
      throw error
    }
  }

const NOTHING = new Uint8Array(0)

const tooMany = (name: string, why: string, waitMs: number): EventError =>
  new EventError('rate', `event ${name}: ${why}; try again in ${waitMs} ms`, {
    retryable: true,
    facts: {
      retry_after_ms: waitMs,
      per_second: EVENTS_PER_SECOND,
      at_once: EVENT_BURST,
    },
  })

const checkLarge = (name: string, { length }: Uint8Array): void => {
  if (length <= MAX_LARGE_PAYLOAD_BYTES) return
  const message = `event ${name}: the payload has ${length} bytes, at most ${MAX_LARGE_PAYLOAD_BYTES} are possible`
  throw new EventError('payload-size', message, {
    facts: { bytes: length, limit: MAX_LARGE_PAYLOAD_BYTES },
  })
}

/** Keeps a large payload, and gives what stands in for it. */
const keep = (
  name: string,
  payload: Uint8Array,
  { bodies, self }: LargePayloadOptions,
): Uint8Array => {
  let waitMs: number
  try {
    waitMs = bodies.offer(payload)
  } catch (cause) {
    const message = `event ${name}: its payload cannot be kept`
    throw new EventError('disk', message, { retryable: true, cause })
  }
  if (waitMs > 0)
    throw tooMany(name, 'other nodes are still fetching earlier large payloads', waitMs)
  return encodeReference({ digest: payloadDigest(payload), bytes: payload.length, origin: self })
}
