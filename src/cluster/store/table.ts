// A replicated key-value table in which the last write to each key wins. Each node has a full copy
// and numbers the changes that it applies, so a peer can request everything after an index.
import { createFeed } from '../../lib/feed.ts'
import { createChangeLog } from './change-log.ts'
import { supersedes, type TableEntry } from './entry.ts'
import { isExpired, isTombstone, KEEP_VALUES, RETENTION_MS, type Retention } from './retention.ts'

/** The changed records, and the index to send with the next request. */
type TableChanges = { index: string; records: TableEntry[] }

type TableOptions = {
  /** The id of the local writer. */
  by: string
  /** Differs at each start, so that an index from before a restart is not mistaken for a current one. */
  incarnation: string
  /** Unix ms. */
  now(): number
  records?: Iterable<TableEntry>
  retention?: Retention
}

/** `put` raises the epoch by at least this much. The epochs in between are left to `amend`. */
const MIN_EPOCH_STEP = 10

export const createTable = (options: TableOptions) => {
  const { by, incarnation, now, retention = KEEP_VALUES } = options
  const live = new Map<string, TableEntry>()
  const tombstones = new Map<string, TableEntry>()
  const get = (key: string): TableEntry | undefined => live.get(key) ?? tombstones.get(key)
  const log = createChangeLog((entry) => get(entry.key) === entry)
  const feed = createFeed<'changed'>({ limit: 1, overflowItem: 'changed' })
  let tombstoneList: readonly TableEntry[] | undefined
  let hasSynced = false

  const remove = (key: string): void => {
    live.delete(key)
    if (tombstones.delete(key)) tombstoneList = undefined
  }
  const store = (entry: TableEntry): void => {
    remove(entry.key)
    if (isTombstone(entry, retention)) {
      tombstones.set(entry.key, entry)
      tombstoneList = undefined
    } else live.set(entry.key, entry)
    log.append(entry)
  }
  /** An expired tombstone still removes an older record, and is passed on until the next purge. */
  const isNews = (entry: TableEntry): boolean => {
    const current = get(entry.key)
    return current ? supersedes(entry, current) : !isExpired(entry, retention, now())
  }
  const apply = (entries: Iterable<TableEntry>): void => {
    const before = log.lastSequence()
    for (const entry of entries) if (isNews(entry)) store(entry)
    if (log.lastSequence() > before) feed.publish(['changed'])
  }
  const write = (key: string, epoch: number, value: unknown): void =>
    apply([{ key, epoch, by, ...(value !== undefined && { value }) }])
  const index = (): string => `${incarnation}.${log.lastSequence()}`
  const parseIndex = (text: string): number =>
    text.startsWith(`${incarnation}.`) ? Number(text.slice(incarnation.length + 1)) || 0 : 0

  apply(options.records ?? [])
  return {
    get,
    now,
    /** Includes the tombstones. */
    all: (): TableEntry[] => log.after(0),
    /** Without the tombstones. */
    records: (): TableEntry[] => [...live.values()],
    /** The same list for as long as no tombstone is added or removed. */
    tombstones: (): readonly TableEntry[] => {
      tombstoneList ??= [...tombstones.values()]
      return tombstoneList
    },
    isEmpty: (): boolean => live.size + tombstones.size === 0,
    /** Whether the key was last written before the retention period. */
    isOld: (key: string): boolean => (get(key)?.epoch ?? 0) <= now() - RETENTION_MS,
    /** Returns whether anything had expired. Each peer drops it by itself. */
    dropExpired: (): boolean => {
      const clock = now()
      const expired = log.after(0).filter((entry) => isExpired(entry, retention, clock))
      for (const { key } of expired) remove(key)
      log.compact()
      return expired.length > 0
    },
    /** Applies entries from a peer. */
    merge: (entries: Iterable<TableEntry>): void => {
      apply(entries)
      if (!hasSynced) feed.publish(['changed'])
      hasSynced = true
    },
    /** Whether any peer has answered since this node started. */
    hasSynced: (): boolean => hasSynced,
    /** Undefined removes the key. */
    put: (key: string, value: unknown): void =>
      write(key, Math.max(Math.round(now()), (get(key)?.epoch ?? 0) + MIN_EPOCH_STEP), value),
    /** A write that still loses to every later `put`. Of two amendments the higher weight wins. */
    amend: (key: string, value: unknown, weight: 1 | 2): void =>
      write(key, (get(key)?.epoch ?? 0) + weight, value),
    index,
    /** Returns all records for an index of another incarnation. */
    since: (lastIndex = ''): TableChanges => ({
      index: index(),
      records: log.after(parseIndex(lastIndex)),
    }),
    changes: feed.read,
  }
}

export type Table = ReturnType<typeof createTable>
