import type { Member } from '../../../cluster/catalog/member.ts'
import { createTimeoutSignal, deferred } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { backoffMs, pause } from '../../../lib/time.ts'
import { EventError } from '../limits.ts'
import { type PayloadReference, payloadDigest } from './payload-reference.ts'
import type { PayloadStore } from './payload-store.ts'

export type PayloadFetcherOptions = {
  /** The member name of this node. */
  self: string
  bodies: PayloadStore
  members(): readonly Member[]
  /** The answer to GET `path` of that member, of `mostBytes` at most; rejects with what is wrong. */
  get(member: Member, path: string, maxBytes: number, signal: AbortSignal): Promise<Buffer>
  log: Logger
  signal: AbortSignal
  wait?: typeof pause
  random?: () => number
}

const AT_ONCE = 2
const WAITING_MAX = 256
/** After so long it is given up: the event is not heard here. */
const GIVEN_UP_MS = 60_000
const RETRY = { firstMs: 200, maxMs: 4_000 }

/**
 * Fetches payloads from the member that raised them or, while that is not reached or is busy, from
 * another that may have them by now. Resolves to whether it is here; never rejects.
 */
export const createPayloadFetcher = (options: PayloadFetcherOptions) => {
  const { self, bodies, log, signal } = options
  const { wait = pause, random = Math.random } = options
  const coming = new Map<string, Promise<boolean>>()
  const turns = createTurns(AT_ONCE)

  /** The origin at every second try, and first. */
  const chooseOf = (origin: string, liars: ReadonlySet<string>, tries: number) => {
    const others = options
      .members()
      .filter(({ id, status }) => id !== self && status === 'alive' && !liars.has(id))
    const first = others.find(({ id }) => id === origin)
    const rest = others.filter(({ id }) => id !== origin)
    if (first && (tries % 2 === 0 || rest.length === 0)) return first
    return rest[Math.floor(random() * rest.length)]
  }

  /** False when it is another one than the event promises. */
  const fetchOnce = async (
    ref: PayloadReference,
    from: Member,
    until: AbortSignal,
  ): Promise<boolean> => {
    const bytes = await options.get(from, `/v1/bodies/${ref.digest}`, ref.bytes, until)
    if (bytes.length !== ref.bytes || payloadDigest(bytes) !== ref.digest) return false
    bodies.keep(bytes)
    return true
  }

  const tryUntil = async (ref: PayloadReference, until: AbortSignal): Promise<boolean> => {
    const liars = new Set<string>()
    let problem = 'there is no other member'
    for (let tries = 0; !until.aborted; tries++) {
      if (bodies.has(ref.digest)) return true
      const from = chooseOf(ref.origin, liars, tries)
      try {
        if (from && (await turns(() => fetchOnce(ref, from, until), until))) return true
        if (from) {
          problem = `the payload from ${from.name} does not match the event`
          liars.add(from.id)
          log.warn({ digest: ref.digest, from: from.id }, problem)
        }
      } catch (error) {
        // That its time is over does not say what was wrong before.
        if (!until.aborted || tries === 0) problem = describeError(error)
      }
      await wait(backoffMs(tries, RETRY, random), until)
    }
    if (!signal.aborted) {
      const facts = { digest: ref.digest, bytes: ref.bytes, origin: ref.origin, problem }
      log.warn(facts, 'a large event was lost: could not fetch its payload from another node')
    }
    return false
  }

  const fetch = async (ref: PayloadReference): Promise<boolean> => {
    const until = createTimeoutSignal(signal, GIVEN_UP_MS, tooLate)
    try {
      return await tryUntil(ref, until.signal)
    } finally {
      until.end()
    }
  }

  return (ref: PayloadReference): Promise<boolean> => {
    if (bodies.has(ref.digest)) return Promise.resolve(true)
    const before = coming.get(ref.digest)
    if (before) return before
    if (ref.origin === self || coming.size >= WAITING_MAX) {
      const why =
        ref.origin === self ? 'was already deleted' : 'is one of too many at the same time'
      log.warn({ digest: ref.digest }, `a large event was lost: its payload ${why}`)
      return Promise.resolve(false)
    }
    const mine = fetch(ref).finally(() => coming.delete(ref.digest))
    coming.set(ref.digest, mine)
    return mine
  }
}

const tooLate = (): EventError =>
  new EventError('timeout', `it did not arrive within ${GIVEN_UP_MS / 1000} s`)

/** So many at a time; the others wait for their turn, until `signal` aborts: then it rejects. */
const createTurns = (most: number) => {
  let held = 0
  const waiting = new Set<() => void>()
  const turn = async (signal: AbortSignal): Promise<void> => {
    const mine = deferred()
    const leave = (): void => {
      // Else its turn has come in the same moment.
      if (waiting.delete(mine.resolve)) mine.reject(signal.reason)
    }
    signal.addEventListener('abort', leave, { once: true })
    waiting.add(mine.resolve)
    try {
      await mine.promise
    } finally {
      signal.removeEventListener('abort', leave)
    }
  }
  return async <T>(work: () => Promise<T>, signal: AbortSignal): Promise<T> => {
    signal.throwIfAborted()
    if (held >= most) await turn(signal)
    else held++
    try {
      return await work()
    } finally {
      const [next] = waiting
      if (next) {
        waiting.delete(next)
        next()
      } else held--
    }
  }
}
