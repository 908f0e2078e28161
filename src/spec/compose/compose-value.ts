/** What a Compose file says, as plain data. */
export type ComposeValue =
  | null
  | string
  | number
  | boolean
  | readonly ComposeValue[]
  | ComposeMapping
export type ComposeMapping = { readonly [key: string]: ComposeValue }

/** Where something is in a tree: `['services', 'web', 'ports', '0']`. */
export type KeyPath = readonly string[]

export const isMapping = (tree: ComposeValue | undefined): tree is ComposeMapping =>
  typeof tree === 'object' && tree !== null && !Array.isArray(tree)

export const isList = (tree: ComposeValue | undefined): tree is readonly ComposeValue[] =>
  Array.isArray(tree)

export const asEntries = (tree: ComposeValue | undefined): [string, ComposeValue][] =>
  isMapping(tree) ? Object.entries(tree) : []

/** One that is no list is a list of one. */
export const asList = (tree: ComposeValue | undefined): readonly ComposeValue[] =>
  isList(tree) ? tree : tree === undefined || tree === null ? [] : [tree]

export const asString = (tree: ComposeValue | undefined): string =>
  tree === undefined || tree === null ? '' : typeof tree === 'object' ? '' : String(tree)

/** The same tree without what is at `path`. */
export const omitPath = (tree: ComposeValue, [key, ...rest]: KeyPath): ComposeValue => {
  if (key === undefined || !isMapping(tree) || !(key in tree)) return tree
  const { [key]: below, ...others } = tree
  return rest.length === 0 ? others : { ...tree, [key]: omitPath(below ?? null, rest) }
}

/** Each value that is neither list nor map, changed by `change`. */
export const mapStrings = (
  tree: ComposeValue,
  change: (text: string, path: KeyPath) => ComposeValue,
  path: KeyPath = [],
): ComposeValue => {
  if (typeof tree === 'string') return change(tree, path)
  if (isList(tree)) return tree.map((one, at) => mapStrings(one, change, [...path, `${at}`]))
  if (!isMapping(tree)) return tree
  return Object.fromEntries(
    asEntries(tree).map(([key, below]) => [key, mapStrings(below, change, [...path, key])]),
  )
}

/** What is at `deploy.replicas`. */
export const getPath = (tree: ComposeValue | undefined, key: string): ComposeValue | undefined =>
  key
    .split('.')
    .reduce<ComposeValue | undefined>((at, part) => (isMapping(at) ? at[part] : undefined), tree)
