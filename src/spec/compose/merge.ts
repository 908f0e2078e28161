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

type Merge = (base: ComposeValue, override: ComposeValue, path: KeyPath) => ComposeValue

/**
 * Merges `override` onto `base` by Compose's rules: maps are merged, lists are appended, and any
 * other value is replaced. `MERGE_RULES` has the exceptions.
 */
export const mergeValues: Merge = (base, override, path) => {
  if (override === null) return base
  if (base === null) return override
  const rule = MERGE_RULES[toPattern(path)]
  if (rule) return rule(base, override, path)
  if (isMapping(base) && isMapping(override)) return mergeMappings(base, override, path)
  if (isList(base) && isList(override)) return [...base, ...override]
  return override
}

const mergeMappings: Merge = (base, override, path) => {
  const merged = new Map(asEntries(base))
  for (const [key, value] of asEntries(override)) {
    const existing = merged.get(key)
    merged.set(key, existing === undefined ? value : mergeValues(existing, value, [...path, key]))
  }
  return Object.fromEntries(merged)
}

/** The path with `*` in place of user-chosen names, as a key of `MERGE_RULES`. */
const toPattern = (path: KeyPath): string =>
  path.map((part, index) => (index === 1 || path[index - 1] === 'ulimits' ? '*' : part)).join('.')

const replace: Merge = (_, override) => override

/** Converts a map to the equivalent list of `key=value`. */
export const toSequence = (input: ComposeValue): readonly ComposeValue[] =>
  isMapping(input)
    ? asEntries(input)
        .map(([key, value]) => (value === null ? key : `${key}=${asString(value)}`))
        .sort()
    : asList(input)

const appendAsLists: Merge = (base, override) => [...toSequence(base), ...toSequence(override)]

/** Converts a list of names to the equivalent map, with `entry` as each value. */
export const namesToMapping = (input: ComposeValue, entry: ComposeValue): ComposeValue =>
  isList(input) ? Object.fromEntries(input.map((name) => [asString(name), entry])) : input

export const DEFAULT_DEPENDENCY: ComposeMapping = { condition: 'service_started', required: true }

const mergeAsMappings =
  (toMapping: (input: ComposeValue) => ComposeValue): Merge =>
  (base, override, path) =>
    mergeMappings(toMapping(base), toMapping(override), path)

export const toBuildMapping = (input: ComposeValue): ComposeValue =>
  typeof input === 'string' ? { context: input } : input

const mergeLogging: Merge = (base, override, path) => {
  const [baseDriver, overrideDriver] = [base, override].map((input) =>
    isMapping(input) ? input['driver'] : undefined,
  )
  const isSameDriver =
    baseDriver === undefined || overrideDriver === undefined || baseDriver === overrideDriver
  return isSameDriver ? mergeMappings(base, override, path) : override
}

const LIST_OR_MAP_KEYS = [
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

const MERGE_RULES: Record<string, Merge> = {
  ...Object.fromEntries(LIST_OR_MAP_KEYS.map((key) => [`services.*.${key}`, appendAsLists])),
  'services.*.build': mergeAsMappings(toBuildMapping),
  'services.*.command': replace,
  'services.*.entrypoint': replace,
  'services.*.healthcheck.test': replace,
  'services.*.depends_on': mergeAsMappings((input) => namesToMapping(input, DEFAULT_DEPENDENCY)),
  'services.*.networks': mergeAsMappings((input) => namesToMapping(input, null)),
  'services.*.logging': mergeLogging,
  'services.*.ulimits.*': (base, override, path) =>
    isMapping(base) && isMapping(override) ? mergeMappings(base, override, path) : override,
}
