// Building blocks for valibot schemas of JSON that other programs send. Check with `v.is` and go on
// with the input: the output of `v.parse` lacks the fields that a schema does not name.
import * as v from 'valibot'

export const isJsonObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Undefined if `text` is no JSON, which is a value that no JSON has. */
export const tryParseJson = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** The output of `schema`. Undefined if `text` is absent, no JSON, or of another shape. */
export const parseJsonAs = <Output>(
  schema: v.GenericSchema<unknown, Output>,
  text = '',
): Output | undefined => {
  const result = v.safeParse(schema, tryParseJson(text))
  return result.success ? result.output : undefined
}

/** `v.number()` alone accepts the Infinity that `JSON.parse` returns for `1e999`. */
export const FiniteNumberSchema = v.pipe(v.number(), v.finite())

export const IntegerSchema = v.pipe(v.number(), v.integer())

export const readonlyArray = <Item extends v.GenericSchema>(item: Item) =>
  v.pipe(v.array(item), v.readonly())

export const StringListSchema = readonlyArray(v.string())

/** Like `v.record`, which however accepts arrays and skips the keys `constructor` and `__proto__`. */
export const dictionary = <Value extends v.GenericSchema>(value: Value) =>
  v.custom<Readonly<Record<string, v.InferOutput<Value>>>>(
    (input) => isJsonObject(input) && Object.values(input).every((item) => v.is(value, item)),
  )

/** Like `v.object`, which however accepts an array when all its fields are optional. */
export const nonArrayObject = <Entries extends v.ObjectEntries>(entries: Entries) => {
  const schema = v.object(entries)
  return v.custom<v.InferOutput<typeof schema>>(
    (input) => isJsonObject(input) && v.is(schema, input),
  )
}

/** Gives the type `Type` to a value of which `schema` checks only a part. */
export const partlyChecked = <Type>(schema: v.GenericSchema) =>
  v.custom<Type>((input) => v.is(schema, input))

/** Within the range of a `Date`. */
const MAX_TIME_MS = 8e15

/** In Unix ms. */
export const UnixTimeSchema = v.pipe(v.number(), v.gtValue(-MAX_TIME_MS), v.ltValue(MAX_TIME_MS))

/** The `NextStep`s beside a sentence in a record or a file. */
export const StoredStepsSchema = v.optional(
  readonlyArray(
    v.object({
      text: v.string(),
      command: v.optional(v.string()),
      is_local: v.optional(v.boolean()),
      warning: v.optional(v.string()),
    }),
  ),
)

export const CountSchema = v.pipe(v.number(), v.integer(), v.minValue(0))

export const PortSchema = v.pipe(IntegerSchema, v.minValue(1), v.maxValue(65_535))
