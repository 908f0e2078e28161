import type { Member } from '../../../cluster/catalog/member.ts'
import { createTimeoutSignal, deferred } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { backoffMs, pause } from '../../../lib/time.ts'
import { EventError } from '../limits.ts'
import { type PayloadReference, payloadDigest } from './payload-reference.ts'
import type { PayloadStore } from './payload-store.ts'

export type PayloadFetcherOptions = {
  /** The member id of this node. */
  self: string
  store: PayloadStore
  members(): readonly Member[]
  /** Requests `path` from a member. Rejects if that fails, or if the body exceeds `maxBytes`. */
  get(member: Member, path: string, maxBytes: number, signal: AbortSignal): Promise<Buffer>
  log: Logger
  signal: AbortSignal
  wait?: typeof pause
  random?: () => number
}

const MAX_CONCURRENT_FETCHES = 2
const MAX_PENDING_FETCHES = 256
/** After this long the event is dropped on this node. */
const FETCH_TIMEOUT_MS = 60_000
const RETRY_BACKOFF = { firstMs: 200, maxMs: 4_000 }

/**
 * Fetches a payload from the member that emitted it or, while that one is unreachable or busy, from
 * another that may have it by now. Resolves to whether the payload is stored; never rejects.
 */
export const createPayloadFetcher = (options: PayloadFetcherOptions) => {
  const { self, store, log, signal } = options
  const { wait = pause, random = Math.random } = options
  const inFlight = new Map<string, Promise<boolean>>()
  const limited = createSemaphore(MAX_CONCURRENT_FETCHES)

  /** The origin on the first and every second attempt, and a random other member in between. */
  const chooseSource = (origin: string, corruptSources: ReadonlySet<string>, attempt: number) => {
    const others = options
      .members()
      .filter(({ id, status }) => id !== self && status === 'alive' && !corruptSources.has(id))
    const originMember = others.find(({ id }) => id === origin)
    const rest = others.filter(({ id }) => id !== origin)
    if (originMember && (attempt % 2 === 0 || rest.length === 0)) return originMember
    return rest[Math.floor(random() * rest.length)]
  }

  /** Resolves to false if the payload does not match the reference. */
  const fetchOnce = async (
    ref: PayloadReference,
    source: Member,
    deadline: AbortSignal,
  ): Promise<boolean> => {
    const bytes = await options.get(source, `/v1/bodies/${ref.digest}`, ref.bytes, deadline)
    if (bytes.length !== ref.bytes || payloadDigest(bytes) !== ref.digest) return false
    store.put(bytes)
    return true
  }

  const fetchWithRetry = async (ref: PayloadReference, deadline: AbortSignal): Promise<boolean> => {
    const corruptSources = new Set<string>()
    let problem = 'there is no other member'
    for (let attempt = 0; !deadline.aborted; attempt++) {
      if (store.has(ref.digest)) return true
      const source = chooseSource(ref.origin, corruptSources, attempt)
      try {
        if (source && (await limited(() => fetchOnce(ref, source, deadline), deadline))) return true
        if (source) {
          problem = `the payload from ${source.name} does not match the event`
          corruptSources.add(source.id)
          log.warn({ digest: ref.digest, from: source.id }, problem)
        }
      } catch (error) {
        // Keep the earlier problem, which says more than the final timeout.
        if (!deadline.aborted || attempt === 0) problem = describeError(error)
      }
      await wait(backoffMs(attempt, RETRY_BACKOFF, random), deadline)
    }
    if (!signal.aborted) {
      const facts = { digest: ref.digest, bytes: ref.bytes, origin: ref.origin, problem }
      log.warn(facts, 'a large event was lost: could not fetch its payload from another node')
    }
    return false
  }

  const fetch = async (ref: PayloadReference): Promise<boolean> => {
    const timeout = createTimeoutSignal(signal, FETCH_TIMEOUT_MS, timeoutError)
    try {
      return await fetchWithRetry(ref, timeout.signal)
    } finally {
      timeout.end()
    }
  }

  return (ref: PayloadReference): Promise<boolean> => {
    if (store.has(ref.digest)) return Promise.resolve(true)
    const existing = inFlight.get(ref.digest)
    if (existing) return existing
    if (ref.origin === self || inFlight.size >= MAX_PENDING_FETCHES) {
      const reason =
        ref.origin === self ? 'was already deleted' : 'is one of too many at the same time'
      log.warn({ digest: ref.digest }, `a large event was lost: its payload ${reason}`)
      return Promise.resolve(false)
    }
    const fetching = fetch(ref).finally(() => inFlight.delete(ref.digest))
    inFlight.set(ref.digest, fetching)
    return fetching
  }
}

const timeoutError = (): EventError =>
  new EventError('timeout', `it did not arrive within ${FETCH_TIMEOUT_MS / 1000} s`)

/** Runs at most `limit` tasks at a time. A waiting task rejects when its `signal` aborts. */
const createSemaphore = (limit: number) => {
  let running = 0
  const waiting = new Set<() => void>()
  const acquire = async (signal: AbortSignal): Promise<void> => {
    const granted = deferred()
    const cancel = (): void => {
      // If it is no longer waiting, it got its turn in the same moment.
      if (waiting.delete(granted.resolve)) granted.reject(signal.reason)
    }
    signal.addEventListener('abort', cancel, { once: true })
    waiting.add(granted.resolve)
    try {
      await granted.promise
    } finally {
      signal.removeEventListener('abort', cancel)
    }
  }
  return async <T>(task: () => Promise<T>, signal: AbortSignal): Promise<T> => {
    signal.throwIfAborted()
    if (running >= limit) await acquire(signal)
    else running++
    try {
      return await task()
    } finally {
      const [next] = waiting
      if (next) {
        waiting.delete(next)
        next()
      } else running--
    }
  }
}
