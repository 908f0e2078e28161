import { InvalidArgumentError } from 'commander'
import { type DurationSyntax, parseDuration } from '../../spec/units.ts'

const OPTION_SYNTAX: DurationSyntax = { units: ['ms', 's', 'm'], defaultUnit: 's', compound: false }

/** Parses an option's value into milliseconds: `5` and `5s` are seconds; also `500ms` and `2m`. */
export const parseDurationOption = (text: string): number => {
  const ms = Math.round(parseDuration(text, 'ms', OPTION_SYNTAX) ?? 0)
  if (ms > 0 && ms <= 3_600_000) return ms
  throw new InvalidArgumentError('expected a duration such as 5, 500ms or 2m, of at most an hour.')
}
