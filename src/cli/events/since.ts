import { InvalidArgumentError } from 'commander'
import { parseDuration } from '../../spec/units.ts'
import { parseDurationOption } from '../input/duration.ts'

/** The value of `--since`. */
export type SinceFilter = { index: number } | { agoMs: number } | { timeMs: number }

/** `42` is an index, `10m` an age, `2030-01-31T12:00:00Z` a time. Throws InvalidArgumentError. */
export const parseSince = (text: string): SinceFilter => {
  if (/^\d{1,15}$/.test(text)) return { index: Number(text) }
  const timeMs = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN
  if (!Number.isNaN(timeMs)) return { timeMs }
  // Unlike other options, this one reaches back further than an hour, in whole hours.
  const agoMs = /^\d{1,4}h$/.test(text) ? parseDuration(text, 'ms') : undefined
  if (agoMs !== undefined) return { agoMs }
  try {
    return { agoMs: parseDurationOption(text) }
  } catch {
    throw new InvalidArgumentError(
      'expected an index such as 42, a time, or a duration such as 10m.',
    )
  }
}
