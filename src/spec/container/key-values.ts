import { isMap, isSeq } from 'yaml'
import { quoteValue } from '../yaml/sanitize.ts'
import { COLON_INSIDE, findTypoInMap } from '../yaml/typos.ts'
import { Hint, type ValueParser, type YamlJsonSchema } from '../yaml/value-parser.ts'
import {
  isNull,
  listItems,
  mapEntries,
  report,
  reportInvalid,
  scalarText,
  type YamlValue,
} from '../yaml/yaml-value.ts'

/** A `name=value` entry. `value` is undefined if only the name is given. */
export type KeyValueEntry = { name: string; value: string | undefined; at: YamlValue }

/**
 * Parses a map, or a list of `NAME=value`. Messages never show values, because they may be
 * passwords.
 */
export const keyValues = (
  expected: string,
  checkName: NameCheck,
): ValueParser<KeyValueEntry[]> => ({
  expected,
  schema: SCHEMA,
  read: (value) => {
    if (isNull(value)) return []
    const entries = isMap(value.node)
      ? fromMap(value)
      : isSeq(value.node)
        ? fromList(value)
        : undefined
    if (entries === undefined) {
      return reportInvalid(value, expected, {
        hint: findTypoInMap(scalarText(value) ?? '', []),
        secret: true,
      })
    }
    return entries.filter((pair) => hasValidName(pair, checkName))
  },
})

type NameCheck = (name: string) => Hint | undefined

/** Parses a single `NAME=value` or `NAME`. */
export const keyValue = (expected: string, checkName: NameCheck): ValueParser<KeyValueEntry> => ({
  expected,
  schema: { type: 'string' },
  read: (value) => {
    const pair = readPair(value)
    return pair !== undefined && hasValidName(pair, checkName) ? pair : undefined
  },
})

const hasValidName = ({ name, at }: KeyValueEntry, checkName: NameCheck): boolean => {
  const hint = checkName(name)
  if (hint !== undefined) report(at, `the name ${quoteValue(name)} ${hint.text}`)
  return hint === undefined
}

export const checkVariableName = (name: string): Hint | undefined =>
  /^[^\s=\p{Cc}]{1,255}$/u.test(name) ? undefined : new Hint('is not valid for a variable')

export const checkLabelName = (name: string): Hint | undefined => {
  if (/^io\.serfnode\./i.test(name))
    return new Hint('is reserved: the prefix io.serfnode. belongs to Serfnode')
  return /^[^=\p{Cc}]{1,255}$/u.test(name) ? undefined : new Hint('is not valid for a label')
}

const SCALAR = { type: ['string', 'number', 'boolean', 'null'] }
const SCHEMA: YamlJsonSchema = {
  anyOf: [
    { type: 'object', additionalProperties: SCALAR },
    { type: 'array', items: { type: 'string' } },
  ],
}

const fromMap = (value: YamlValue): KeyValueEntry[] =>
  (mapEntries(value) ?? []).flatMap(({ key, at, value: entryValue }) => {
    const text = scalarText(entryValue)
    if (text === undefined && !isNull(entryValue)) {
      return reportInvalid(entryValue, 'a string', { hint: nonStringHint(entryValue, key) }) ?? []
    }
    if (text?.includes('\0')) return report(at, 'the value contains a NUL character') ?? []
    return [{ name: key, value: text, at: { ...at, path: entryValue.path } }]
  })

const fromList = (value: YamlValue): KeyValueEntry[] =>
  (listItems(value) ?? []).flatMap((item) => readPair(item) ?? [])

/**
 * YAML reads `{{ x }}` and `{"a": 1}` as maps. A block map here is probably an over-indented key of
 * the container.
 */
const nonStringHint = ({ node }: YamlValue, key: string): string =>
  (node as { flow?: boolean }).flow
    ? 'if it is a string, put it in quotes'
    : `if "${key}" is a key of the container, indent it less`

/** YAML reads both `- A: 1` and `- A=b: c` as maps. */
const nonPairHint = ({ node }: YamlValue): string | undefined => {
  const [first] = isMap(node) ? node.items : []
  if (first === undefined) return undefined
  return String(first.key).includes('=')
    ? COLON_INSIDE
    : 'leave out the "- ", or write "=" instead of ": "'
}

const readPair = (item: YamlValue): KeyValueEntry | undefined => {
  const text = scalarText(item)
  if (text === undefined)
    return reportInvalid(item, 'NAME=value or NAME', { hint: nonPairHint(item) })
  if (text.includes('\0')) return report(item, 'the value contains a NUL character')
  const equals = text.indexOf('=')
  if (equals < 0) return { name: text, value: undefined, at: item }
  return { name: text.slice(0, equals), value: text.slice(equals + 1), at: item }
}
