import { SerfnodeError } from '../../lib/errors.ts'
import type { PersistedTable } from './table-file.ts'

/** In the codes of the HTTP API. */
export class KvError extends SerfnodeError<'name' | 'payload' | 'payload-size'> {}

export type KvItem = { key: string; value: string; epoch: number; by: string }

const KEY = /^\w[\w./:@-]{0,255}$/
const VALUE_BYTES = 64 * 1024
/** Every node has all of it in its memory. */
const [MOST_KEYS, MOST_BYTES] = [10_000, 8 * 1024 * 1024]

/** A table as a store of texts for users. */
export const createKv = (table: PersistedTable) => {
  const list = (prefix = ''): KvItem[] =>
    table
      .all()
      .flatMap(({ key, value, epoch, by }) =>
        typeof value === 'string' && key.startsWith(prefix) ? { key, value, epoch, by } : [],
      )
      .sort((a, b) => (a.key < b.key ? -1 : 1))

  const checkRoom = (key: string, bytes: number): void => {
    if (bytes > VALUE_BYTES) {
      throw new KvError('payload-size', `a value may have ${VALUE_BYTES} bytes, not ${bytes}`)
    }
    const others = list().filter((one) => one.key !== key)
    const total = others.reduce((sum, { value }) => sum + Buffer.byteLength(value), bytes)
    if (others.length < MOST_KEYS && total <= MOST_BYTES) return
    throw new KvError('payload-size', `the store is full (${MOST_KEYS} keys or 8 MB); remove some`)
  }

  return {
    list,
    /** Null removes the key. Resolves when it is on this node's disk. */
    put: async (key: string, value: unknown): Promise<void> => {
      if (!KEY.test(key)) {
        throw new KvError('name', 'a key has up to 256 letters, digits and _ . / : @ -')
      }
      if (typeof value === 'string') checkRoom(key, Buffer.byteLength(value))
      else if (value !== null) throw new KvError('payload', 'value: expected a text, or null')
      else if (!table.get(key)) return
      table.put(key, value ?? undefined)
      await table.save()
    },
    changes: table.changes,
  }
}

export type Kv = ReturnType<typeof createKv>
