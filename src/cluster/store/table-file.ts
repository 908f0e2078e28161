import { randomBytes } from 'node:crypto'
import { createSerialQueue } from '../../lib/async.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { readFileIfExists, writeDurable } from '../../lib/files.ts'
import { isTableEntry, type TableEntry } from './entry.ts'
import { createTable, type Table } from './table.ts'

export class TableError extends SerfnodeError<'newer'> {}

/** `save` resolves when all that is in the table is on the disk. */
export type PersistedTable = Table & { save(): Promise<void> }

/** A node that is away for longer may bring back what was removed meanwhile. */
const REMOVED_MS = 90 * 24 * 3_600_000

/** The table in the file at `path`; an empty one if there is none. */
export const openTable = async (path: string, by: string): Promise<PersistedTable> => {
  const text = (await readFileIfExists(path)) ?? '{"format":1,"records":[]}'
  const found = JSON.parse(text) as { format: number; records: unknown[] }
  if (found.format !== 1) {
    throw new TableError('newer', `${path} was written by a newer version of Serfnode; install it`)
  }
  const isKept = ({ value, epoch }: TableEntry) =>
    value !== undefined || epoch > Date.now() - REMOVED_MS
  const records = found.records.filter(isTableEntry).filter(isKept)
  const table = createTable({ by, life: randomBytes(4).toString('hex'), now: Date.now, records })
  const takeTurn = createSerialQueue()
  let saved = table.index()
  const save = async (): Promise<void> => {
    const index = table.index()
    if (index === saved) return
    await writeDurable(path, JSON.stringify({ format: 1, records: table.all() }), 0o600)
    saved = index
  }
  return { ...table, save: () => takeTurn(save) }
}
