import { randomBytes } from 'node:crypto'
import { createSerialQueue } from '../../lib/async.ts'
import { readStateFile, STATE_FORMAT, writeStateFile } from '../../lib/state-file.ts'
import { type EntryFilter, type StoredTable, salvageRecords, type TableEntry } from './entry.ts'
import { isTombstone, KEEP_VALUES, type Retention } from './retention.ts'
import { createTable, type Table } from './table.ts'
import { openTombstoneArchive, SEGMENT_SIZE } from './tombstone-archive.ts'

export type PersistedTable = Table & {
  /** Resolves once the table's current contents are on disk. */
  save(): Promise<void>
  /** Drops what has expired, from memory and from the disk. */
  purge(): Promise<void>
}

type TableFileOptions = { retention?: Retention; now?: () => number }

export type TableFile = Awaited<ReturnType<typeof readTableFile>>

/** Reads a table from the disk. A missing file counts as empty. */
export const readTableFile = async (path: string, filter?: EntryFilter) => {
  const { content, isDamaged } = await readStateFile(path, salvageRecords(filter))
  const archive = await openTombstoneArchive(path)
  return {
    path,
    archive,
    isDamaged,
    records: content?.records ?? [],
    // Without the records that came after them, tombstones would make a project look deleted.
    archived: content && !isDamaged ? archive.entries() : [],
    /** The id of the node that saved it. */
    writer: typeof content?.by === 'string' ? content.by : undefined,
  }
}

export const openTable = async (
  file: TableFile,
  by: string,
  { retention = KEEP_VALUES, now = Date.now }: TableFileOptions = {},
): Promise<PersistedTable> => {
  const { path, archive } = file
  const incarnation = randomBytes(4).toString('hex')
  const records = [...file.archived, ...file.records]
  const table = createTable({ by, incarnation, now, records, retention })
  const isCurrent = (entry: TableEntry): boolean => table.get(entry.key) === entry
  const enqueue = createSerialQueue()
  /** The tombstones that are not in the archive, as of `seenIndex`. */
  let recent = file.records.filter((entry) => isTombstone(entry, retention))
  let seenIndex = table.index()
  let isSaved = recent.length < SEGMENT_SIZE && file.records.every(isCurrent)

  const save = async (): Promise<void> => {
    const changes = table.since(seenIndex)
    if (isSaved && changes.index === seenIndex) return
    const added = changes.records.filter((entry) => isTombstone(entry, retention))
    const live = table.records()
    recent = [...recent, ...added].filter(isCurrent)
    seenIndex = changes.index
    isSaved = false
    if (recent.length >= SEGMENT_SIZE) {
      await archive.add(recent)
      recent = []
    }
    const stored: StoredTable = { format: STATE_FORMAT, by, records: [...live, ...recent] }
    await writeStateFile(path, stored)
    isSaved = true
  }

  const purge = async (): Promise<void> => {
    if (table.dropExpired()) isSaved = false
    await save()
    await archive.retain(isCurrent)
  }

  await purge().catch(() => {
    // The node works from memory, and its next save reports the problem.
  })
  return { ...table, save: () => enqueue(save), purge: () => enqueue(purge) }
}
