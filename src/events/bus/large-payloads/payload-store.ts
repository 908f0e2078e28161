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

/** The total on disk. Payloads stay because handlers may lag, and other nodes fetch them. */
const MAX_TOTAL_BYTES = 32 * 1024 * 1024
/** The limit for fresh payloads: recent local ones, which other nodes may still be fetching. */
const MAX_FRESH_BYTES = 16 * 1024 * 1024
const FRESH_MS = 60_000
/** The file suffix of payloads that this node emitted. */
const LOCAL_SUFFIX = '.own'
const FILE_NAME = /^([\w-]{43})(\.own)?$/

type PayloadStoreOptions = {
  /** A dedicated folder that other users cannot read. */
  dir: string
  log: Logger
  /** A monotonic clock, in milliseconds. */
  now?: () => number
}

/** The payloads of large events, by digest. */
export type PayloadStore = {
  /** Stores a local payload and returns 0. Without room, returns the milliseconds to wait. */
  offer(bytes: Uint8Array): number
  /** Stores a fetched payload, evicting the oldest ones. */
  put(bytes: Uint8Array): void
  has(digest: string): boolean
  get(digest: string): Buffer | undefined
}

type StoredPayload = { bytes: number; storedAt: number; isLocal: boolean }

/** Payloads are files, so that queued events cost no memory and survive a killed agent. */
export const openPayloadStore = ({
  dir,
  log,
  now = monotonicNow,
}: PayloadStoreOptions): PayloadStore => {
  const stored = new Map<string, StoredPayload>()
  // The suffix tells the next agent which payloads are local.
  const payloadPath = (digest: string, isLocal: boolean): string =>
    join(dir, isLocal ? `${digest}${LOCAL_SUFFIX}` : digest)

  const evict = (digest: string, { isLocal }: StoredPayload): void => {
    stored.delete(digest)
    rmSync(payloadPath(digest, isLocal), { force: true })
  }
  const totalBytes = (include: (entry: StoredPayload) => boolean = () => true): number =>
    [...stored.values()].reduce((sum, entry) => (include(entry) ? sum + entry.bytes : sum), 0)
  const isFresh = ({ isLocal, storedAt }: StoredPayload): boolean =>
    isLocal && now() - storedAt < FRESH_MS

  const write = (bytes: Uint8Array, isLocal: boolean): void => {
    const digest = payloadDigest(bytes)
    const existing = stored.get(digest)
    let total = totalBytes() - (existing?.bytes ?? 0) + bytes.length
    for (const [other, entry] of stored) {
      if (total <= MAX_TOTAL_BYTES) break
      if (other === digest || isFresh(entry)) continue
      evict(other, entry)
      total -= entry.bytes
    }
    mkdirSync(dir, { recursive: true, mode: 0o700 })
    const path = payloadPath(digest, isLocal)
    writeFileSync(`${path}.new`, bytes, { mode: 0o600 })
    renameSync(`${path}.new`, path)
    stored.delete(digest)
    if (existing && existing.isLocal !== isLocal) evict(digest, existing)
    stored.set(digest, { bytes: bytes.length, storedAt: now(), isLocal })
  }

  loadExisting(dir, stored, { log, now })
  return {
    offer: (bytes) => {
      const fresh = [...stored.values()].filter(isFresh)
      const existing = stored.get(payloadDigest(bytes))
      const replacedBytes = existing && isFresh(existing) ? existing.bytes : 0
      if (totalBytes(isFresh) - replacedBytes + bytes.length > MAX_FRESH_BYTES) {
        return Math.max(1, Math.min(...fresh.map(({ storedAt }) => storedAt + FRESH_MS - now())))
      }
      write(bytes, true)
      return 0
    },
    put: (bytes) => write(bytes, false),
    has: (digest) => stored.has(digest),
    get: (digest) => {
      const entry = stored.get(digest)
      if (!entry) return undefined
      try {
        return readFileSync(payloadPath(digest, entry.isLocal))
      } catch (error) {
        log.warn({ digest, error: describeError(error) }, 'could not read the payload of an event')
        stored.delete(digest)
        return undefined
      }
    },
  }
}

/** Loads the payloads of a previous agent, oldest first. */
const loadExisting = (
  dir: string,
  stored: Map<string, StoredPayload>,
  { log, now }: { log: Logger; now: () => number },
): void => {
  try {
    mkdirSync(dir, { recursive: true, mode: 0o700 })
    const files = readdirSync(dir).map((name) => ({ name, ...ageAndSize(join(dir, name)) }))
    for (const { name, ageMs, bytes } of files.sort((a, b) => b.ageMs - a.ageMs)) {
      const [, digest, suffix] = FILE_NAME.exec(name) ?? []
      // The age is negative if the clock was set back meanwhile.
      const storedAt = now() - Math.max(0, ageMs)
      const isNew = digest !== undefined && !stored.has(digest)
      if (isNew) stored.set(digest, { bytes, storedAt, isLocal: suffix !== undefined })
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
