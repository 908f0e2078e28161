import {
  asEntries,
  asList,
  asString,
  type ComposeMapping,
  type ComposeValue,
  isList,
  isMapping,
  type KeyPath,
} from './compose-value.ts'

type Merge = (base: ComposeValue, over: ComposeValue, path: KeyPath) => ComposeValue

/**
 * What `over` makes of `base`, as Compose puts files on top of each other: maps are joined, lists are put one
 * behind the other, and of all else the later one counts.
 */
export const mergeValues: Merge = (base, over, path) => {
  if (over === null) return base
  if (base === null) return over
  const special = SPECIAL[patternOf(path)]
  if (special) return special(base, over, path)
  if (isMapping(base) && isMapping(over)) return mergeBranches(base, over, path)
  if (isList(base) && isList(over)) return [...base, ...over]
  return over
}

const mergeBranches: Merge = (base, over, path) => {
  const merged = new Map(asEntries(base))
  for (const [key, value] of asEntries(over)) {
    const before = merged.get(key)
    merged.set(key, before === undefined ? value : mergeValues(before, value, [...path, key]))
  }
  return Object.fromEntries(merged)
}

/** The path with `*` for names that people choose. */
const patternOf = (path: KeyPath): string =>
  path.map((part, at) => (at === 1 || path[at - 1] === 'ulimits' ? '*' : part)).join('.')

const later: Merge = (_, over) => over

/** A map as the list that Compose also takes for it. */
export const toSequence = (tree: ComposeValue): readonly ComposeValue[] =>
  isMapping(tree)
    ? asEntries(tree)
        .map(([key, value]) => (value === null ? key : `${key}=${asString(value)}`))
        .sort()
    : asList(tree)

const sequence: Merge = (base, over) => [...toSequence(base), ...toSequence(over)]

/** A list of names as the map that Compose also takes for it. */
export const namesToMapping = (tree: ComposeValue, each: ComposeValue): ComposeValue =>
  isList(tree) ? Object.fromEntries(tree.map((name) => [asString(name), each])) : tree

export const DEFAULT_DEPENDENCY: ComposeMapping = { condition: 'service_started', required: true }

const branches =
  (as: (tree: ComposeValue) => ComposeValue): Merge =>
  (base, over, path) =>
    mergeBranches(as(base), as(over), path)

export const toBuildMapping = (tree: ComposeValue): ComposeValue =>
  typeof tree === 'string' ? { context: tree } : tree

const logging: Merge = (base, over, path) => {
  const [one, other] = [base, over].map((tree) => (isMapping(tree) ? tree['driver'] : undefined))
  const isSame = one === undefined || other === undefined || one === other
  return isSame ? mergeBranches(base, over, path) : over
}

const SEQUENCES = [
  'annotations',
  'build.args',
  'build.additional_contexts',
  'build.extra_hosts',
  'build.labels',
  'deploy.labels',
  'dns',
  'dns_opt',
  'dns_search',
  'env_file',
  'environment',
  'extra_hosts',
  'labels',
  'sysctls',
  'tmpfs',
]

const SPECIAL: Record<string, Merge> = {
  ...Object.fromEntries(SEQUENCES.map((key) => [`services.*.${key}`, sequence])),
  'services.*.build': branches(toBuildMapping),
  'services.*.command': later,
  'services.*.entrypoint': later,
  'services.*.healthcheck.test': later,
  'services.*.depends_on': branches((tree) => namesToMapping(tree, DEFAULT_DEPENDENCY)),
  'services.*.networks': branches((tree) => namesToMapping(tree, null)),
  'services.*.logging': logging,
  'services.*.ulimits.*': (base, over, path) =>
    isMapping(base) && isMapping(over) ? mergeBranches(base, over, path) : over,
}
