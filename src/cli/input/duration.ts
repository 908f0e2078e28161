import { InvalidArgumentError } from 'commander'
import { type DurationSyntax, parseDuration } from '../../spec/units.ts'

const OPTION_SYNTAX: DurationSyntax = { units: ['ms', 's', 'm'], defaultUnit: 's', compound: false }

/** Milliseconds of an option's value: `5` and `5s` are seconds, also `500ms` and `2m`. */
export const parseDurationOption = (text: string): number => {
  const ms = Math.round(parseDuration(text, 'ms', OPTION_SYNTAX) ?? 0)
  if (ms > 0 && ms <= 3_600_000) return ms
  throw new InvalidArgumentError('expected a time such as 5, 500ms or 2m, and at most an hour.')
}

/** A span as people say it, by its largest unit: `7s`, `12m`, `3h`, `9d`. */
export const formatAge = (ms: number): string => {
  const seconds = Math.max(0, Math.round(ms / 1000))
  if (seconds < 120) return `${seconds}s`
  if (seconds < 2 * 3600) return `${Math.floor(seconds / 60)}m`
  if (seconds < 2 * 86_400) return `${Math.floor(seconds / 3600)}h`
  return `${Math.floor(seconds / 86_400)}d`
}
