import { InvalidArgumentError, Option } from 'commander'
import { type DurationSyntax, parseDuration } from '../../spec/units.ts'

const OPTION_SYNTAX: DurationSyntax = { units: ['ms', 's', 'm'], defaultUnit: 's', compound: false }

/** Parses an option's value into milliseconds: `5` and `5s` are seconds; also `500ms` and `2m`. */
export const parseDurationOption = (text: string): number => {
  const ms = Math.round(parseDuration(text, 'ms', OPTION_SYNTAX) ?? 0)
  if (ms > 0 && ms <= 3_600_000) return ms
  throw new InvalidArgumentError('expected a duration such as 5, 500ms or 2m, of at most an hour.')
}

/** An option whose value is a whole number of seconds, as Compose takes its timeouts. */
export const secondsOption = (flags: string, description: string): Option =>
  new Option(flags, description).argParser((text) => {
    if (/^\d{1,6}$/.test(text)) return Number(text)
    throw new InvalidArgumentError('expected a number of seconds, such as 30.')
  })
