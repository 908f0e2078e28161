import {
  asEntries,
  asList,
  asString,
  type ComposeMapping,
  type ComposeValue,
  isList,
  isMapping,
} from './compose-value.ts'

/** Converts a map to the equivalent list of `key=value`. */
export const toSequence = (input: ComposeValue): readonly ComposeValue[] =>
  isMapping(input)
    ? asEntries(input)
        .map(([key, value]) => (value === null ? key : `${key}=${asString(value)}`))
        .sort()
    : asList(input)

/** Converts a list of names to the equivalent map, with `entry` as each value. */
export const namesToMapping = (input: ComposeValue, entry: ComposeValue): ComposeValue =>
  isList(input) ? Object.fromEntries(input.map((name) => [asString(name), entry])) : input

export const DEFAULT_DEPENDENCY: ComposeMapping = { condition: 'service_started', required: true }

export const toBuildMapping = (input: ComposeValue): ComposeValue =>
  typeof input === 'string' ? { context: input } : input
