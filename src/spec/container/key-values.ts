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

/** One `name=value`; `value` undefined: only the name is given. */
export type KeyValueEntry = { name: string; value: string | undefined; at: YamlValue }

/**
 * Names and values as a map or as a list of `NAME=value`. Values are never shown in a message:
 * they may be passwords.
 */
export const keyValues = (
  expected: string,
  checkName: NameCheck,
): ValueParser<KeyValueEntry[]> => ({
  expected,
  schema: SCHEMA,
  read: (value) => {
    if (isNull(value)) return []
    const found = isMap(value.node)
      ? fromMap(value)
      : isSeq(value.node)
        ? fromList(value)
        : undefined
    if (found === undefined) {
      return reportInvalid(value, expected, {
        advice: findTypoInMap(scalarText(value) ?? '', []),
        secret: true,
      })
    }
    return found.filter((pair) => isNamed(pair, checkName))
  },
})

type NameCheck = (name: string) => Hint | undefined

/** One `NAME=value`, or `NAME`, as a text. */
export const keyValue = (expected: string, checkName: NameCheck): ValueParser<KeyValueEntry> => ({
  expected,
  schema: { type: 'string' },
  read: (value) => {
    const pair = readPair(value)
    return pair !== undefined && isNamed(pair, checkName) ? pair : undefined
  },
})

const isNamed = ({ name, at }: KeyValueEntry, checkName: NameCheck): boolean => {
  const advice = checkName(name)
  if (advice !== undefined) report(at, `the name ${quoteValue(name)} ${advice.text}`)
  return advice === undefined
}

export const checkVariableName = (name: string): Hint | undefined =>
  /^[^\s=\p{Cc}]{1,255}$/u.test(name) ? undefined : new Hint('is not valid for a variable')

export const checkLabelName = (name: string): Hint | undefined => {
  if (/^io\.serfnode\./i.test(name)) return new Hint('is reserved: io.serfnode. labels are ours')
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
  (mapEntries(value) ?? []).flatMap(({ key, at, value: below }) => {
    const text = scalarText(below)
    if (text === undefined && !isNull(below)) {
      return reportInvalid(below, 'a text', { advice: notText(below, key) }) ?? []
    }
    if (text?.includes('\0')) return report(at, 'the value holds a NUL character') ?? []
    return [{ name: key, value: text, at: { ...at, path: below.path } }]
  })

const fromList = (value: YamlValue): KeyValueEntry[] =>
  (listItems(value) ?? []).flatMap((item) => readPair(item) ?? [])

/** `{{ x }}` and `{"a": 1}` are maps to YAML; others are keys of the child, too far to the right. */
const notText = ({ node }: YamlValue, key: string): string =>
  (node as { flow?: boolean }).flow
    ? 'if it is a text, put it in quotes'
    : `if "${key}" is a key of the child, indent it less`

/** `- A: 1` is a map, and `- A=b: c` too. */
const notPair = ({ node }: YamlValue): string | undefined => {
  const [first] = isMap(node) ? node.items : []
  if (first === undefined) return undefined
  return String(first.key).includes('=')
    ? COLON_INSIDE
    : 'leave out the "- ", or write "=" instead of ": "'
}

const readPair = (item: YamlValue): KeyValueEntry | undefined => {
  const text = scalarText(item)
  if (text === undefined)
    return reportInvalid(item, 'NAME=value or NAME', { advice: notPair(item) })
  if (text.includes('\0')) return report(item, 'the value holds a NUL character')
  const equals = text.indexOf('=')
  if (equals < 0) return { name: text, value: undefined, at: item }
  return { name: text.slice(0, equals), value: text.slice(equals + 1), at: item }
}
