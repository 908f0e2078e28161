// Declares, reads and writes one kind of record. Values are checked and not parsed, so fields that
// this version does not know pass through. An invalid record counts as absent.
import { isDeepStrictEqual } from 'node:util'
import type * as v from 'valibot'
import type { TableEntry } from '../../cluster/store/entry.ts'
import type { Table } from '../../cluster/store/table.ts'
import type { Fields } from './stored-names.ts'
import { applyRule, findUnknown, fitsSchema, type UnknownContentRule } from './unknown-content.ts'

/** How hosts read, keep and repair the records of a kind. */
type RecordRules = {
  onUnknown: UnknownContentRule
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
  /** Exchanges stored and in-memory names, in both directions. */
  convert?(fields: Fields): Fields
  dropInvalidParts?(decoded: Fields): Fields
}

export type RecordCodec<Decoded, Encodable = Decoded> = RecordRules & {
  prefix: `${string}/`
  key(name: string): string
  /** With all its unknown content. Undefined if the stored value is invalid. */
  decode(stored: unknown): Decoded | undefined
  /** Whether `decode` takes the value, and the name fits it. */
  isValid(entry: TableEntry): boolean
  /** What the host acts on, after `onUnknown`. It keeps its identity until the record changes. */
  decodeEntry(entry: TableEntry): Decoded | undefined
  /** For a message: the first key of a stored value that this version does not understand. */
  findUnknown(stored: unknown): string | undefined
  encode(value: Encodable): unknown
}

/** For a schema that has the stored names, or checks only a part of `Decoded`. */
export const decodedAs = <Decoded>(schema: v.GenericSchema) =>
  schema as v.GenericSchema<unknown, Decoded>

const unchanged = (fields: Fields): Fields => fields

/** `prefix` is the first segment of the keys. The rest is a record's name. */
export const defineRecord = <Decoded, Encodable = Decoded>(
  prefix: `${string}/`,
  schema: v.GenericSchema<unknown, Decoded>,
  definition: RecordDefinition<Decoded>,
): RecordCodec<Decoded, Encodable> => {
  const { convert = unchanged, dropInvalidParts = unchanged, acceptsName, ...rules } = definition
  const decode = (stored: unknown) =>
    fitsSchema(schema, stored)
      ? (dropInvalidParts(convert(stored as Fields)) as Decoded)
      : undefined
  const decodeNamed = (key: string, stored: unknown) => {
    const decoded = decode(stored)
    const name = key.slice(prefix.length)
    return decoded !== undefined && acceptsName?.(name, decoded) !== false ? decoded : undefined
  }
  const cache = new WeakMap<TableEntry, Decoded | undefined>()
  return {
    ...rules,
    prefix,
    key: (name) => `${prefix}${name}`,
    decode,
    isValid: ({ key, value }) => decodeNamed(key, value) !== undefined,
    decodeEntry: (entry) => {
      if (!cache.has(entry))
        cache.set(entry, decodeNamed(entry.key, applyRule(rules.onUnknown, schema, entry.value)))
      return cache.get(entry)
    },
    findUnknown: (stored) => findUnknown(schema, stored),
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

/** The records of one kind by name. */
export const readRecords = <Decoded>(
  entries: readonly TableEntry[],
  { prefix, decodeEntry }: RecordCodec<Decoded, never>,
): Map<string, Decoded> => {
  const records = new Map<string, Decoded>()
  for (const entry of entries) {
    const decoded = entry.key.startsWith(prefix) ? decodeEntry(entry) : undefined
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
