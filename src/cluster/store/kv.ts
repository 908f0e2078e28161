import { sumBy } from 'es-toolkit'
import { SerfnodeError } from '../../lib/errors.ts'
import type { PersistedTable } from './table-file.ts'

/** The codes are those of the HTTP API. */
class KvError extends SerfnodeError<'name' | 'payload' | 'payload-size'> {}

export type KvItem = { key: string; value: string; epoch: number; by: string }

const KEY_PATTERN = /^\w[\w./:@-]{0,255}$/
const MAX_VALUE_BYTES = 64 * 1024
/** Every node holds the whole store in memory. */
const [MAX_KEYS, MAX_TOTAL_BYTES] = [10_000, 8 * 1024 * 1024]

/** The key-value store for users: string values in a replicated table. */
export const createKv = (table: Omit<PersistedTable, 'purge'>) => {
  const list = (prefix = ''): KvItem[] =>
    table
      .records()
      .flatMap(({ key, value, epoch, by }) =>
        typeof value === 'string' && key.startsWith(prefix) ? { key, value, epoch, by } : [],
      )
      .sort((a, b) => (a.key < b.key ? -1 : 1))

  const assertFits = (key: string, bytes: number): void => {
    if (bytes > MAX_VALUE_BYTES) {
      throw new KvError('payload-size', `a value may have ${MAX_VALUE_BYTES} bytes, not ${bytes}`)
    }
    const others = list().filter((item) => item.key !== key)
    const total = bytes + sumBy(others, ({ value }) => Buffer.byteLength(value))
    if (others.length < MAX_KEYS && total <= MAX_TOTAL_BYTES) return
    throw new KvError('payload-size', `the store is full (${MAX_KEYS} keys or 8 MB); remove some`)
  }

  return {
    list,
    /** Null removes the key. Resolves once the change is on this node's disk. */
    put: async (key: string, value: unknown): Promise<void> => {
      if (!KEY_PATTERN.test(key)) {
        throw new KvError('name', 'a key has up to 256 letters, digits and _ . / : @ -')
      }
      if (typeof value === 'string') assertFits(key, Buffer.byteLength(value))
      else if (value !== null) throw new KvError('payload', 'value: expected a string or null')
      else if (!table.get(key)) return
      table.put(key, value ?? undefined)
      await table.save()
    },
    remove: async (keys: readonly string[]): Promise<void> => {
      for (const key of keys) table.put(key, undefined)
      await table.save()
    },
    /** Changes with each write. */
    index: table.index,
    changes: table.changes,
  }
}

export type Kv = ReturnType<typeof createKv>
