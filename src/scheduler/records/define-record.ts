import { isDeepStrictEqual } from 'node:util'
import type { Table } from '../../cluster/store/table.ts'

/** One kind of record. `name` is the record's key without the prefix. */
export type RecordCodec<Decoded, Encodable = Decoded> = {
  prefix: string
  key(name: string): string
  /** Undefined if the stored value is invalid. */
  decode(stored: unknown): Decoded | undefined
  encode(value: Encodable): unknown
}

export const getRecord = <Decoded>(
  table: Pick<Table, 'get'>,
  codec: RecordCodec<Decoded, never>,
  name: string,
): Decoded | undefined => codec.decode(table.get(codec.key(name))?.value)

/** Writes only a change. Undefined removes the record. */
export const updateRecord = <Encodable>(
  table: Table,
  codec: RecordCodec<unknown, Encodable>,
  name: string,
  value: NoInfer<Encodable> | undefined,
  write: 'put' | 'amend' = 'put',
): void => {
  // As the peers get it: without undefined fields.
  const stored = value && JSON.parse(JSON.stringify(codec.encode(value)))
  const key = codec.key(name)
  if (isDeepStrictEqual(table.get(key)?.value, stored)) return
  if (write === 'put') table.put(key, stored)
  else table.amend(key, stored, 1)
}

export const putRecord = <Encodable>(
  table: Table,
  codec: RecordCodec<unknown, Encodable>,
  name: string,
  value: NoInfer<Encodable>,
): void => table.put(codec.key(name), codec.encode(value))
