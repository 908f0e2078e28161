// Building blocks for valibot schemas of Serf's responses, as the codec decodes them: strings are
// bytes, and every map key starts with KEY_MARK. The schemas here convert both to plain values.
import * as v from 'valibot'
import { decodeText, KEY_MARK } from './codec.ts'
import { SerfError } from './errors.ts'

export const WireStringSchema = v.pipe(
  v.instance(Uint8Array),
  v.transform((bytes) => decodeText(bytes)),
)

/** Copies the bytes, so that a small payload does not retain the chunk it arrived in. Nil is empty. */
export const WireBytesSchema = v.pipe(
  v.nullable(v.instance(Uint8Array)),
  v.transform((bytes): Uint8Array => new Uint8Array(bytes ?? [])),
)

/** One check instead of a pipe of four, because a list of 1,000 members has 7,000 of these. */
export const wireUint = (max = Number.MAX_SAFE_INTEGER) =>
  v.custom<number>(
    (value) => typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max,
    `an integer from 0 to ${max}`,
  )

export const wireEnum = <const Options extends readonly string[]>(options: Options) =>
  v.pipe(WireStringSchema, v.picklist(options))

/** Go sends an uninitialized slice as nil. */
export const wireList = <Item extends v.GenericSchema>(item: Item) =>
  v.nullable(v.array(item), () => [])

const isMap = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype

/**
 * A Go map, which may be nil, as an object without a prototype. `v.record` would drop the legal keys
 * `__proto__` and `constructor`, so the key marks are removed only after it has run.
 */
export const wireMap = <Value extends v.GenericSchema>(value: Value) =>
  v.pipe(
    v.nullable(v.custom<object>(isMap, 'a map'), {}),
    v.record(v.string(), value),
    v.transform((marked) => {
      const map: Record<string, v.InferOutput<Value>> = Object.create(null)
      for (const [key, item] of Object.entries(marked)) map[key.slice(KEY_MARK.length)] = item
      return map
    }),
  )

/** A Go struct with at least these fields. `convert` maps them to our type. */
export const wireStruct = <Entries extends v.ObjectEntries, Output>(
  entries: Entries,
  convert: (fields: { [Name in keyof Entries]: v.InferOutput<Entries[Name]> }) => Output,
): v.GenericSchema<unknown, Output> => {
  const keys = Object.keys(entries).map((name) => [name, KEY_MARK + name] as const)
  const markedEntries = Object.fromEntries(keys.map(([name, key]) => [key, entries[name]!]))
  return v.pipe(
    v.object(markedEntries),
    v.transform((marked) => {
      const fields: Record<string, unknown> = {}
      for (const [name, key] of keys) fields[name] = marked[key]
      return convert(fields as Parameters<typeof convert>[0])
    }),
  )
}

/** Returns a function that parses a decoded value, or throws SerfError `malformed`. */
export const createParser =
  <Output>(schema: v.GenericSchema<unknown, Output>) =>
  (value: unknown): Output => {
    const result = v.safeParse(schema, value, { abortEarly: true })
    if (result.success) return result.output
    throw new SerfError('malformed', describeIssue(result.issues[0]))
  }

/** Never quotes the value: other members choose it, and it may be a key. */
const describeIssue = ({ path, input, type, expected, message }: v.BaseIssue<unknown>): string => {
  const keys = path?.map(({ key }) => String(key).replace(KEY_MARK, ''))
  const field = keys?.join('.').slice(0, 100) ?? 'the response'
  if (input === undefined) return `${field} is missing`
  return `${field}: expected ${type === 'custom' ? message : expected}`
}
