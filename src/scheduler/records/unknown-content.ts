// What a host does with a record that a later version has written: one with a key that the schema
// lacks, at any depth, or with another value of an enumeration. Such a record is not damaged. The
// table keeps it and passes it on as it is, whatever the host reads from it.
import * as v from 'valibot'
import { isJsonObject } from '../../lib/json-schemas.ts'

export type UnknownContentRule =
  /** For a report. It is read without the unknown keys, and an unknown value is none of the known ones. */
  | 'ignore'
  /** Like `ignore`, but a record with an unknown value is read with these cautious fields. */
  | { readValueAs: object }
  /** Read like `ignore`. A capability constraint of the service keeps the work off this host. */
  | 'constrain'
  /** For a request that may be left undone. It counts as absent. */
  | 'withhold'
  /** For an instruction whose absence does harm. It is read, and whoever would carry it out asks `findUnknown`. */
  | 'refuse'
  /** The items with unknown content are left out of this list, or with '' out of the record itself. */
  | { skipItemsOf: string }
  /** The items with unknown content stay, and get its key as the field `unknown`. */
  | { disableItemsOf: string }

/** The value that the host reads in place of the stored one. An unknown key beside a list concerns all its items. */
export const applyRule = (
  rule: UnknownContentRule,
  schema: v.GenericSchema,
  stored: unknown,
): unknown => {
  if (typeof rule === 'string')
    return rule === 'withhold' && findUnknown(schema, stored) ? undefined : stored
  if (typeof stored !== 'object' || stored === null) return stored
  if ('readValueAs' in rule)
    return !v.is(schema, stored) && fitsSchema(schema, stored)
      ? { ...(stored as object), ...rule.readValueAs }
      : stored
  const list = 'skipItemsOf' in rule ? rule.skipItemsOf : rule.disableItemsOf
  const items: unknown = list ? Reflect.get(stored, list) : stored
  if (!Array.isArray(items) || !findUnknown(schema, stored)) return stored
  const withItems = (some: unknown[]) => (list ? { ...stored, [list]: some } : some)
  return withItems(
    items.flatMap((item) => {
      const unknown = findUnknown(schema, withItems([item]))
      if (!unknown) return [item]
      return 'skipItemsOf' in rule ? [] : [{ ...item, unknown }]
    }),
  )
}

/** Whether the value is valid, except for later values of enumerations. */
export const fitsSchema = (schema: v.GenericSchema, stored: unknown): boolean =>
  v.is(schema, stored) || (v.safeParse(schema, stored).issues ?? []).every(isLaterValue)

/** The protocols of ports are Docker's, and every host writes them into its firewall rules. */
const isLaterValue = ({ type, input, path }: v.BaseIssue<unknown>): boolean =>
  type === 'picklist' && v.is(LaterValueSchema, input) && path?.at(-1)?.key !== 'protocol'

export const LaterValueSchema = v.pipe(v.string(), v.regex(/^[a-z][\w-]{0,63}$/))

/** The first key that the schema lacks, or whose value it refuses. Safe to show. */
export const findUnknown = (schema: v.GenericSchema, stored: unknown): string | undefined => {
  const { output, issues } = v.safeParse(schema, stored)
  const key = issues
    ? (issues[0].path?.findLast(({ type }) => type === 'object')?.key ?? '')
    : findStrippedKey(stored, output)
  return key === undefined ? undefined : JSON.stringify(String(key).replace(/\W|(?<=.{40})./g, ''))
}

/** The output of valibot has only the keys that the schema names. */
const findStrippedKey = (stored: unknown, output: unknown): string | undefined => {
  if (!isJsonObject(stored) && !Array.isArray(stored)) return undefined
  const known = new Map(Object.entries(output as object))
  return Object.entries(stored)
    .map(([key, value]) => (known.has(key) ? findStrippedKey(value, known.get(key)) : key))
    .find((key) => key !== undefined)
}
