import {
  type Branch,
  entriesOf,
  isBranch,
  isList,
  itemsOf,
  type Path,
  type Tree,
  textOf,
} from './tree.ts'

type Merge = (base: Tree, over: Tree, path: Path) => Tree

/**
 * What `over` makes of `base`, as Compose puts files on top of each other: maps are joined, lists are put one
 * behind the other, and of all else the later one counts.
 */
export const mergeTrees: Merge = (base, over, path) => {
  if (over === null) return base
  if (base === null) return over
  const special = SPECIAL[patternOf(path)]
  if (special) return special(base, over, path)
  if (isBranch(base) && isBranch(over)) return mergeBranches(base, over, path)
  if (isList(base) && isList(over)) return [...base, ...over]
  return over
}

const mergeBranches: Merge = (base, over, path) => {
  const merged = new Map(entriesOf(base))
  for (const [key, value] of entriesOf(over)) {
    const before = merged.get(key)
    merged.set(key, before === undefined ? value : mergeTrees(before, value, [...path, key]))
  }
  return Object.fromEntries(merged)
}

/** The path with `*` for names that people choose. */
const patternOf = (path: Path): string =>
  path.map((part, at) => (at === 1 || path[at - 1] === 'ulimits' ? '*' : part)).join('.')

const later: Merge = (_, over) => over

/** A map as the list that Compose also takes for it. */
export const asSequence = (tree: Tree): readonly Tree[] =>
  isBranch(tree)
    ? entriesOf(tree)
        .map(([key, value]) => (value === null ? key : `${key}=${textOf(value)}`))
        .sort()
    : itemsOf(tree)

const sequence: Merge = (base, over) => [...asSequence(base), ...asSequence(over)]

/** A list of names as the map that Compose also takes for it. */
export const asBranch = (tree: Tree, each: Tree): Tree =>
  isList(tree) ? Object.fromEntries(tree.map((name) => [textOf(name), each])) : tree

export const STARTED: Branch = { condition: 'service_started', required: true }

const branches =
  (as: (tree: Tree) => Tree): Merge =>
  (base, over, path) =>
    mergeBranches(as(base), as(over), path)

export const asBuild = (tree: Tree): Tree => (typeof tree === 'string' ? { context: tree } : tree)

const logging: Merge = (base, over, path) => {
  const [one, other] = [base, over].map((tree) => (isBranch(tree) ? tree['driver'] : undefined))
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
  'services.*.build': branches(asBuild),
  'services.*.command': later,
  'services.*.entrypoint': later,
  'services.*.healthcheck.test': later,
  'services.*.depends_on': branches((tree) => asBranch(tree, STARTED)),
  'services.*.networks': branches((tree) => asBranch(tree, null)),
  'services.*.logging': logging,
  'services.*.ulimits.*': (base, over, path) =>
    isBranch(base) && isBranch(over) ? mergeBranches(base, over, path) : over,
}
