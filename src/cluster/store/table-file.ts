import { randomBytes } from 'node:crypto'
import { createSerialQueue } from '../../lib/async.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { readFileIfExists, writeDurable } from '../../lib/files.ts'
import { isTableEntry, type TableEntry } from './entry.ts'
import { createTable, type Table } from './table.ts'

class TableError extends SerfnodeError<'newer'> {}

/** `save` resolves once the table's current contents are on disk. */
export type PersistedTable = Table & { save(): Promise<void> }

/** A node that is offline for longer may bring back keys that were removed meanwhile. */
const TOMBSTONE_TTL_MS = 90 * 24 * 3_600_000

/** Loads the table from the file at `path`, or starts an empty one if there is no such file. */
export const openTable = async (path: string, by: string): Promise<PersistedTable> => {
  const text = (await readFileIfExists(path)) ?? '{"format":1,"records":[]}'
  const file = JSON.parse(text) as { format: number; records: unknown[] }
  if (file.format !== 1) {
    throw new TableError('newer', `${path} was written by a newer version of Serfnode; install it`)
  }
  const isUnexpired = ({ value, epoch }: TableEntry) =>
    value !== undefined || epoch > Date.now() - TOMBSTONE_TTL_MS
  const records = file.records.filter(isTableEntry).filter(isUnexpired)
  const incarnation = randomBytes(4).toString('hex')
  const table = createTable({ by, incarnation, now: Date.now, records })
  const enqueue = createSerialQueue()
  let savedIndex = table.index()
  const save = async (): Promise<void> => {
    const index = table.index()
    if (index === savedIndex) return
    await writeDurable(path, JSON.stringify({ format: 1, records: table.all() }), 0o600)
    savedIndex = index
  }
  return { ...table, save: () => enqueue(save) }
}
