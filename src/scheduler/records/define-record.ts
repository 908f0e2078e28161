// Declares, reads and writes one kind of record. Values are checked and not parsed, so fields that
// this release does not know pass through. An invalid record counts as absent.
import { isDeepStrictEqual } from 'node:util'
import * as v from 'valibot'
import type { TableEntry } from '../../cluster/store/entry.ts'
import type { Table } from '../../cluster/store/table.ts'
import type { Fields } from './stored-names.ts'

/** How the table keeps and repairs the records of a kind. */
type RecordRules = {
  /** The first segment of their keys. The rest is a record's name. */
  prefix: `${string}/`
  /** They are dropped after the table's retention period. */
  isTransient?: boolean
  /** The value says only that the record was removed. */
  isTombstone?(stored: unknown): boolean
  /** An invalid one does not make the host's file count as damaged, and stays in it. */
  isKeptIfInvalid?: boolean
  /** Their names start with a project. They are dropped if damage has cost it a service. */
  needsWholeProject?: boolean
}

type RecordDefinition<Value> = RecordRules & {
  acceptsName?(name: string, value: NoInfer<Value>): boolean
} & (
    | { schema: v.GenericSchema<unknown, Value>; convert?: never; dropInvalidParts?: never }
    | {
        /** In the stored names. */
        schema: v.GenericSchema
        /** Exchanges stored and in-memory names, in both directions. */
        convert(fields: Fields): Fields
        dropInvalidParts?(decoded: Fields): Fields
      }
  )

export type RecordCodec<Decoded, Encodable = Decoded> = RecordRules & {
  key(name: string): string
  /** Undefined if the stored value is invalid. */
  decode(stored: unknown): Decoded | undefined
  /** Like `decode`, and also checks the name. */
  decodeEntry(entry: TableEntry): Decoded | undefined
  encode(value: Encodable): unknown
}

const unchanged = (fields: Fields): Fields => fields

export const defineRecord = <Decoded, Encodable = Decoded>({
  schema,
  convert = unchanged,
  dropInvalidParts = unchanged,
  acceptsName = () => true,
  ...rules
}: RecordDefinition<Decoded>): RecordCodec<Decoded, Encodable> => {
  const decode = (stored: unknown) =>
    v.is(schema, stored) ? (dropInvalidParts(convert(stored as Fields)) as Decoded) : undefined
  return {
    ...rules,
    key: (name) => `${rules.prefix}${name}`,
    decode,
    decodeEntry: ({ key, value }) => {
      const decoded = decode(value)
      const name = key.slice(rules.prefix.length)
      return decoded !== undefined && acceptsName(name, decoded) ? decoded : undefined
    },
    encode: (value) => convert(value as Fields),
  }
}

export const getRecord = <Decoded>(
  table: Pick<Table, 'get'>,
  codec: RecordCodec<Decoded, never>,
  name: string,
): Decoded | undefined => {
  const entry = table.get(codec.key(name))
  return entry && codec.decodeEntry(entry)
}

/** The records of one kind by name. `cache` has the entries that were decoded before. */
export const readRecords = <Decoded>(
  entries: readonly TableEntry[],
  { prefix, decodeEntry }: RecordCodec<Decoded, never>,
  cache = new WeakMap<TableEntry, unknown>(),
): Map<string, Decoded> => {
  const records = new Map<string, Decoded>()
  for (const entry of entries) {
    if (!entry.key.startsWith(prefix)) continue
    if (!cache.has(entry)) cache.set(entry, decodeEntry(entry))
    const decoded = cache.get(entry) as Decoded | undefined
    if (decoded !== undefined) records.set(entry.key.slice(prefix.length), decoded)
  }
  return records
}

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

/** Undefined removes the record. */
export const putRecord = <Encodable>(
  table: Table,
  codec: RecordCodec<unknown, Encodable>,
  name: string,
  value: NoInfer<Encodable> | undefined,
): void => table.put(codec.key(name), value && codec.encode(value))
