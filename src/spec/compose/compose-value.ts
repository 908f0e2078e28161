/** The content of a Compose file as plain data. */
export type ComposeValue =
  | null
  | string
  | number
  | boolean
  | readonly ComposeValue[]
  | ComposeMapping
export type ComposeMapping = { readonly [key: string]: ComposeValue }

/** The path to a value, such as `['services', 'web', 'ports', '0']`. */
export type KeyPath = readonly string[]

export const isMapping = (value: ComposeValue | undefined): value is ComposeMapping =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

export const isList = (value: ComposeValue | undefined): value is readonly ComposeValue[] =>
  Array.isArray(value)

const asEntries = (value: ComposeValue | undefined): [string, ComposeValue][] =>
  isMapping(value) ? Object.entries(value) : []

/** A scalar as a string; anything else becomes an empty string. */
export const asString = (value: ComposeValue | undefined): string =>
  value === undefined || typeof value === 'object' ? '' : String(value)

export const asMapping = (value: ComposeValue | undefined): ComposeMapping =>
  isMapping(value) ? value : {}

export const asStringMap = (value: ComposeValue | undefined): Record<string, string> =>
  Object.fromEntries(asEntries(value).map(([name, entry]) => [name, asString(entry)]))

/** Returns a copy in which every string, at any depth, is replaced by the result of `change`. */
export const mapStrings = (
  value: ComposeValue,
  change: (text: string, path: KeyPath) => ComposeValue,
  path: KeyPath = [],
): ComposeValue => {
  if (typeof value === 'string') return change(value, path)
  if (isList(value))
    return value.map((item, index) => mapStrings(item, change, [...path, `${index}`]))
  if (!isMapping(value)) return value
  return Object.fromEntries(
    asEntries(value).map(([key, child]) => [key, mapStrings(child, change, [...path, key])]),
  )
}

/** Looks up a dotted key such as `deploy.replicas`. */
export const getPath = (value: ComposeValue | undefined, key: string): ComposeValue | undefined =>
  key
    .split('.')
    .reduce<ComposeValue | undefined>(
      (parent, part) => (isMapping(parent) ? parent[part] : undefined),
      value,
    )
