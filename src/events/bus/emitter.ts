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

type EmitterOptions = {
  /** Serf's command connection; throws if there is none. */
  serf(): { event(name: string, payload: Uint8Array): Promise<void> }
  rate: Pick<RateLimiter, 'take'>
  pending: PendingEvents
  /** Without it, payloads above gossip's limit are rejected. */
  large?: LargePayloadOptions | undefined
}

type LargePayloadOptions = {
  store: Pick<PayloadStore, 'offer'>
  /** The member id of this node. */
  self: string
  /** Whether other nodes can fetch payloads from this one. */
  isReady(): boolean
}

export type PendingEvents = ReturnType<typeof createPendingEvents>

/** Serf echoes a local event within milliseconds. After this long it counts as lost. */
const ECHO_TIMEOUT_MS = 10_000

/** Tracks the events that this node has emitted, to recognize them when Serf echoes them. */
export const createPendingEvents = (now: () => number) => {
  const byHash = new Map<string, { since: number; via: string | undefined }[]>()
  const prune = (hash: string, shouldDrop: (i: number) => boolean): void => {
    const rest = (byHash.get(hash) ?? []).filter(({ since }, i) => !shouldDrop(i) && isFresh(since))
    if (rest.length > 0) byHash.set(hash, rest)
    else byHash.delete(hash)
  }
  const isFresh = (since: number): boolean => now() - since < ECHO_TIMEOUT_MS
  return {
    add: (hash: string, via: string | undefined): void => {
      for (const other of [...byHash.keys()]) prune(other, () => false)
      byHash.set(hash, [...(byHash.get(hash) ?? []), { since: now(), via }])
    },
    /** Removes and returns the oldest pending event with this hash, if any. */
    take: (hash: string): { via: string | undefined } | undefined => {
      prune(hash, () => false)
      const first = byHash.get(hash)?.[0]
      prune(hash, (i) => i === 0)
      return first
    },
  }
}

/** Emits user events, and rejects those beyond Serf's limits, which Serf would drop silently. */
export const createEmitter =
  ({ serf, rate, pending, large }: EmitterOptions): EmitEvent =>
  async (name, payload, { origin } = {}) => {
    const isLarge = payload.length > maxPayloadBytes(name) && large?.isReady() === true
    checkEvent(name, isLarge ? EMPTY_PAYLOAD : payload)
    if (isLarge) checkLargeSize(name, payload)
    if (hasReferencePrefix(payload)) {
      throw new EventError('payload', `event ${name}: the payload begins with reserved bytes`)
    }
    const connection = serf()
    const waitMs = rate.take()
    if (waitMs > 0) {
      const limits = `${EVENTS_PER_SECOND} events a second, ${EVENT_BURST} at once`
      throw rateError(name, `a node can send ${limits}`, waitMs)
    }
    const sent = isLarge ? storeLargePayload(name, payload, large) : payload
    const hash = contentHash(name, sent)
    // Record it before sending: Serf may echo the event before it acknowledges the command.
    pending.add(hash, origin)
    try {
      await connection.event(name, sent)
    } catch (error) {
      pending.take(hash)
      throw error
    }
  }

const EMPTY_PAYLOAD = new Uint8Array(0)

const rateError = (name: string, reason: string, waitMs: number): EventError =>
  new EventError('rate', `event ${name}: ${reason}; try again in ${waitMs} ms`, {
    retryable: true,
    facts: {
      retry_after_ms: waitMs,
      per_second: EVENTS_PER_SECOND,
      at_once: EVENT_BURST,
    },
  })

const checkLargeSize = (name: string, { length }: Uint8Array): void => {
  if (length <= MAX_LARGE_PAYLOAD_BYTES) return
  const message = `event ${name}: the payload has ${length} bytes, at most ${MAX_LARGE_PAYLOAD_BYTES} are possible`
  throw new EventError('payload-size', message, {
    facts: { bytes: length, limit: MAX_LARGE_PAYLOAD_BYTES },
  })
}

/** Stores a large payload, and returns the reference that is gossiped in its place. */
const storeLargePayload = (
  name: string,
  payload: Uint8Array,
  { store, self }: LargePayloadOptions,
): Uint8Array => {
  let waitMs: number
  try {
    waitMs = store.offer(payload)
  } catch (cause) {
    const message = `event ${name}: could not save its payload`
    throw new EventError('disk', message, { retryable: true, cause })
  }
  if (waitMs > 0)
    throw rateError(name, 'other nodes are still fetching earlier large payloads', waitMs)
  return encodeReference({ digest: payloadDigest(payload), bytes: payload.length, origin: self })
}
