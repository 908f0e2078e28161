// A replicated key-value table in which the last write to each key wins. Each node has a full copy
// and numbers the changes that it applies, so a peer can request everything after an index.
import { createFeed } from '../../lib/feed.ts'
import { supersedes, type TableEntry } from './entry.ts'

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
}

/** `put` raises the epoch by at least this much. The epochs in between are left to `amend`. */
const MIN_EPOCH_STEP = 10

export const createTable = ({ by, incarnation, now, records = [] }: TableOptions) => {
  const rows = new Map<string, { entry: TableEntry; sequence: number }>()
  const feed = createFeed<'changed'>({ limit: 1, overflowItem: 'changed' })
  let lastSequence = 0
  let hasSynced = false

  const get = (key: string): TableEntry | undefined => rows.get(key)?.entry
  const apply = (entries: Iterable<TableEntry>): void => {
    const before = lastSequence
    for (const entry of entries) {
      if (!supersedes(entry, get(entry.key))) continue
      rows.set(entry.key, { entry, sequence: ++lastSequence })
    }
    if (lastSequence > before) feed.publish(['changed'])
  }
  const write = (key: string, epoch: number, value: unknown): void =>
    apply([{ key, epoch, by, ...(value !== undefined && { value }) }])
  const entriesAfter = (sequence: number): TableEntry[] =>
    [...rows.values()].filter((row) => row.sequence > sequence).map(({ entry }) => entry)
  const index = (): string => `${incarnation}.${lastSequence}`
  const parseIndex = (text: string): number =>
    text.startsWith(`${incarnation}.`) ? Number(text.slice(incarnation.length + 1)) || 0 : 0

  apply(records)
  return {
    get,
    now,
    all: (): TableEntry[] => entriesAfter(0),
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
      records: entriesAfter(parseIndex(lastIndex)),
    }),
    changes: feed.read,
  }
}

export type Table = ReturnType<typeof createTable>
