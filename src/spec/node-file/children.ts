import { isMap } from 'yaml'
import { CHILD_NAME, type RawChild } from '../container/raw-child.ts'
import { childKeyHints, childKeys } from '../keys/table.ts'
import {
  fieldsSchema,
  readFields,
  type ValueParser,
  type YamlJsonSchema,
} from '../yaml/value-parser.ts'
import {
  isNull,
  listItems,
  mapEntries,
  report,
  reportInvalid,
  type YamlEntry,
  type YamlValue,
} from '../yaml/yaml-value.ts'

/** A parsed child. `at` is the position of its name. */
export type NamedChild = { name: string; at: YamlValue; raw: Partial<RawChild> }

export type RawChildren = {
  /** True if the children are written as a list, which fixes their start order. */
  ordered: boolean
  children: NamedChild[]
}

const MAX_CHILDREN = 500
const EXPECTED = 'a map of children, or a list of maps with one child each'

/** `children:` as a list (the syntax of Serfnode 2015) or as a Compose-style map. */
export const childrenParser: ValueParser<RawChildren> = {
  expected: EXPECTED,
  schema: childrenSchema(),
  read: (value) => readChildren(value),
}

/** The JSON Schema of one child. */
export const childSchema = (): YamlJsonSchema => fieldsSchema(childKeys, true)

const readChildren = (value: YamlValue): RawChildren => {
  const items = listItems(value)
  const entries = items?.flatMap((item) => singleEntry(item) ?? []) ?? mapEntries(value)
  if (entries === undefined) {
    reportInvalid(value, EXPECTED)
    return { ordered: false, children: [] }
  }
  if (entries.length > MAX_CHILDREN) {
    report(value, `found ${entries.length} children, expected ${MAX_CHILDREN} at most`)
    return { ordered: false, children: [] }
  }
  const children: NamedChild[] = []
  const firstSeen = new Map<string, YamlValue>()
  for (const entry of entries) {
    const before = firstSeen.get(entry.key)
    if (before !== undefined)
      report(entry.at, `child "${entry.key}" is defined twice${firstLineNote(before)}`)
    else {
      firstSeen.set(entry.key, entry.at)
      children.push(...(readChild(entry) ?? []))
    }
  }
  return { ordered: items !== undefined, children }
}

const singleEntry = (item: YamlValue): YamlEntry | undefined => {
  const entries = mapEntries(item)
  if (entries === undefined) return reportInvalid(item, 'a map with one child')
  const [entry, next] = entries
  if (entry === undefined) return report(item, 'found an empty map, expected a map with one child')
  if (next !== undefined) {
    return report(
      next.at,
      `found a second key "${next.key}", expected one child; indent it, or begin it with "- "`,
    )
  }
  return { ...entry, value: { ...entry.value, path: `children.${entry.key}` } }
}

const readChild = ({ key, at, value }: YamlEntry): NamedChild[] | undefined => {
  if (Object.hasOwn(childKeys, key) && !isMap(value.node)) {
    return report(at, `"${key}" is a key of a child; indent it further than the child's name`)
  }
  if (!CHILD_NAME.test(key)) {
    const hint = "up to 63 letters, digits, '_', '.' or '-', beginning with a letter or digit"
    return reportInvalid(at, 'a child name', { hint })
  }
  if (isNull(value)) return report(at, `child "${key}" is empty, expected at least "image"`)
  const raw = readFields<RawChild>(value, childKeys, {
    hints: childKeyHints,
    extensions: true,
  })
  // Keep the name of an invalid child, or every link to it would be reported as well.
  return [{ name: key, at: { ...at, path: `children.${key}` }, raw: raw ?? {} }]
}

const firstLineNote = (value: YamlValue): string => {
  const { range } = value.node as { range?: [number, number, number] }
  const line = range ? value.source.positionAt(range[0]).line : undefined
  return line === undefined ? '' : ` (first on line ${line})`
}

function childrenSchema(): YamlJsonSchema {
  const child = { $ref: '#/definitions/child' }
  const map = {
    type: 'object',
    patternProperties: { [CHILD_NAME.source]: child },
    additionalProperties: false,
  }
  const item = { ...map, minProperties: 1, maxProperties: 1 }
  return { anyOf: [map, { type: 'array', items: item }, { type: 'null' }] }
}
