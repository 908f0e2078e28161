import { parseDuration, parseSize } from '../units.ts'

/** A duration of a Compose file in nanoseconds. Only `0` needs no unit. */
export const parseDurationNs = (text: string): number | undefined =>
  text === '0' ? 0 : parseDuration(text, 'ns')

/** A size of a Compose file in whole bytes; `-1` means unlimited. */
export const parseBytes = (text: string): number | undefined => {
  if (text === '-1') return -1
  const bytes = parseSize(text.trim())
  return bytes === undefined ? undefined : Math.floor(bytes)
}

/** For a duration that has been parsed before. */
export const toMilliseconds = (duration: string): number => (parseDurationNs(duration) ?? 0) / 1e6
