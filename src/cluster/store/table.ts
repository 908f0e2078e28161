import { createFeed } from '../../lib/feed.ts'
import { supersedes, type TableEntry } from './entry.ts'

/** What has changed, and the index to ask with next time. */
export type TableChanges = { index: string; records: TableEntry[] }

export type TableOptions = {
  /** Who writes here. */
  by: string
  /** Another one at each start, so that an index of before is not taken for one of this table. */
  life: string
  /** Unix ms. */
  now(): number
  records?: Iterable<TableEntry>
}

/** A write is at least so far above the one before it; what is between is left to `amend`. */
const ROOM = 10

/** This node's copy of a table that several nodes share. For each key the last write wins. */
export const createTable = ({ by, life, now, records = [] }: TableOptions) => {
  const rows = new Map<string, { entry: TableEntry; count: number }>()
  const feed = createFeed<'news'>({ limit: 1, instead: 'news' })
  let count = 0
  let hasHeard = false

  const get = (key: string): TableEntry | undefined => rows.get(key)?.entry
  const merge = (entries: Iterable<TableEntry>): void => {
    const before = count
    for (const entry of entries) {
      if (supersedes(entry, get(entry.key))) rows.set(entry.key, { entry, count: ++count })
    }
    if (count > before) feed.publish(['news'])
  }
  const write = (key: string, epoch: number, value: unknown): void =>
    merge([{ key, epoch, by, ...(value !== undefined && { value }) }])
  const after = (known: number): TableEntry[] =>
    [...rows.values()].filter((row) => row.count > known).map(({ entry }) => entry)
  const index = (): string => `${life}.${count}`

  merge(records)
  return {
    get,
    all: (): TableEntry[] => after(0),
    /** Takes in what another node has. */
    merge: (entries: Iterable<TableEntry>): void => {
      merge(entries)
      if (!hasHeard) feed.publish(['news'])
      hasHeard = true
    },
    /** Whether it has more than this node remembered. */
    hasHeard: (): boolean => hasHeard,
    /** Undefined removes the key. */
    put: (key: string, value: unknown): void =>
      write(key, Math.max(Math.round(now()), (get(key)?.epoch ?? 0) + ROOM), value),
    /** Changes a record so that it still loses to every later `put`; of two such changes the weightier wins. */
    amend: (key: string, value: unknown, weight: 1 | 2): void =>
      write(key, (get(key)?.epoch ?? 0) + weight, value),
    index,
    /** All records for an index that is not one of this table. */
    since: (known = ''): TableChanges => ({
      index: index(),
      records: after(known.startsWith(`${life}.`) ? Number(known.slice(life.length + 1)) || 0 : 0),
    }),
    changes: feed.read,
  }
}

export type Table = ReturnType<typeof createTable>
