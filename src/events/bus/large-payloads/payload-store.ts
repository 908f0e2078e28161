import {
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { monotonicNow } from '../../../lib/time.ts'
import { payloadDigest } from './payload-reference.ts'

/** On disk, all together; handlers may be behind, and other nodes have to come for them. */
const BYTES_KEPT = 32 * 1024 * 1024
/** Of those that this node raised a moment ago and others are still fetching. */
const FRESH_BYTES = 16 * 1024 * 1024
const FRESH_MS = 60_000
/** The ending of what this node raised. */
const OWN = '.own'
const NAME = /^([\w-]{43})(\.own)?$/

export type PayloadStoreOptions = {
  /** A folder of its own, closed to others. */
  dir: string
  log: Logger
  /** Milliseconds of a clock that nobody sets. */
  now?: () => number
}

/** Payloads of large events, by their digests. */
export type PayloadStore = {
  /** Keeps one that this node raises; gives how long to wait, in ms, when there is no room: else 0. */
  offer(bytes: Uint8Array): number
  /** Keeps one that was fetched; the oldest make room. */
  keep(bytes: Uint8Array): void
  has(digest: string): boolean
  get(digest: string): Buffer | undefined
}

type Kept = { bytes: number; at: number; isOwn: boolean }

/** They are files, so that a queue of events costs no memory and an agent that is killed has them. */
export const openPayloadStore = ({
  dir,
  log,
  now = monotonicNow,
}: PayloadStoreOptions): PayloadStore => {
  const kept = new Map<string, Kept>()
  // The name tells whose it is, also to the next agent.
  const pathOf = (digest: string, isOwn: boolean): string =>
    join(dir, isOwn ? `${digest}${OWN}` : digest)

  const drop = (digest: string, { isOwn }: Kept): void => {
    kept.delete(digest)
    rmSync(pathOf(digest, isOwn), { force: true })
  }
  const sum = (test: (one: Kept) => boolean = () => true): number =>
    [...kept.values()].reduce((all, one) => (test(one) ? all + one.bytes : all), 0)
  const isFresh = ({ isOwn, at }: Kept): boolean => isOwn && now() - at < FRESH_MS

  const write = (bytes: Uint8Array, isOwn: boolean): void => {
    const digest = payloadDigest(bytes)
    const before = kept.get(digest)
    let held = sum() - (before?.bytes ?? 0) + bytes.length
    for (const [other, one] of kept) {
      if (held <= BYTES_KEPT) break
      if (other === digest || isFresh(one)) continue
      drop(other, one)
      held -= one.bytes
    }
    mkdirSync(dir, { recursive: true, mode: 0o700 })
    const path = pathOf(digest, isOwn)
    writeFileSync(`${path}.new`, bytes, { mode: 0o600 })
    renameSync(`${path}.new`, path)
    kept.delete(digest)
    if (before && before.isOwn !== isOwn) drop(digest, before)
    kept.set(digest, { bytes: bytes.length, at: now(), isOwn })
  }

  recall(dir, kept, { log, now })
  return {
    offer: (bytes) => {
      const fresh = [...kept.values()].filter(isFresh)
      const before = kept.get(payloadDigest(bytes))
      const already = before && isFresh(before) ? before.bytes : 0
      if (sum(isFresh) - already + bytes.length > FRESH_BYTES) {
        return Math.max(1, Math.min(...fresh.map(({ at }) => at + FRESH_MS - now())))
      }
      write(bytes, true)
      return 0
    },
    keep: (bytes) => write(bytes, false),
    has: (digest) => kept.has(digest),
    get: (digest) => {
      const one = kept.get(digest)
      if (!one) return undefined
      try {
        return readFileSync(pathOf(digest, one.isOwn))
      } catch (error) {
        log.warn({ digest, error: describeError(error) }, 'could not read the payload of an event')
        kept.delete(digest)
        return undefined
      }
    },
  }
}

/** What a former agent kept, the oldest first. */
const recall = (
  dir: string,
  kept: Map<string, Kept>,
  { log, now }: { log: Logger; now: () => number },
): void => {
  try {
    mkdirSync(dir, { recursive: true, mode: 0o700 })
    const files = readdirSync(dir).map((name) => ({ name, ...ageAndSize(join(dir, name)) }))
    for (const { name, ageMs, bytes } of files.sort((a, b) => b.ageMs - a.ageMs)) {
      const [, digest, own] = NAME.exec(name) ?? []
      // Of a time to come it is when the clock was set back meanwhile.
      const at = now() - Math.max(0, ageMs)
      const isNew = digest !== undefined && !kept.has(digest)
      if (isNew) kept.set(digest, { bytes, at, isOwn: own !== undefined })
      else rmSync(join(dir, name), { force: true })
    }
  } catch (error) {
    log.warn(
      { dir, error: describeError(error) },
      'could not read the saved payloads of large events',
    )
  }
}

const ageAndSize = (path: string): { ageMs: number; bytes: number } => {
  const { mtimeMs, size } = statSync(path)
  return { ageMs: Date.now() - mtimeMs, bytes: size }
}
