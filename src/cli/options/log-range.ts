import { InvalidArgumentError, type Option } from 'commander'
import type { LogRange } from '../../runtime/logs/read-logs.ts'
import { parseDuration } from '../../spec/units.ts'
import { option } from '../command.ts'

/** The parsed `logRangeOptions`. */
export type LogRangeOptions = { tail?: number | 'all'; since?: number; until?: number }

const parseTail = (text: string): number | 'all' => {
  if (text === 'all' || text === '-1') return 'all'
  if (/^\d{1,9}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('expected a number of lines, or "all".')
}

const DATE_TIME = /^(\d{4}-\d\d-\d\d)(?:T(\d\d)(:\d\d)?(:\d\d(?:\.\d+)?)?)?(Z|[+-]\d\d:\d\d)?$/

/**
 * Converts a time as `docker logs` takes it to Unix seconds: an age such as `1h30m`, Unix seconds,
 * or a date with an optional time, which is local unless it has a zone.
 */
export const parseLogTime = (text: string, nowMs: number): number => {
  if (/^\d{1,11}(\.\d+)?$/.test(text)) return Number(text)
  const ageMs = parseDuration(text, 'ms')
  if (ageMs !== undefined) return Math.max(0, nowMs - ageMs) / 1000
  const [, date, hour = '00', minute = ':00', second = ':00', zone = ''] =
    DATE_TIME.exec(text) ?? []
  const timeMs = date ? Date.parse(`${date}T${hour}${minute}${second}${zone}`) : Number.NaN
  if (!Number.isNaN(timeMs)) return Math.max(0, timeMs) / 1000
  throw new InvalidArgumentError(
    'expected an age such as 10m, or a time such as 2030-01-31T12:00Z.',
  )
}

export const timeOption = (flags: string, description: string): Option =>
  option(flags, description).argParser((text) => parseLogTime(text, Date.now()))

export const logRangeOptions = (): Option[] => [
  option('-n, --tail <lines>', 'only the last lines of each container').argParser(parseTail),
  timeOption('--since <time>', 'only lines since then: 10m, or 2030-01-31T12:00Z'),
  timeOption('--until <time>', 'only lines before then'),
]

export const toLogRange = ({ tail, since, until }: LogRangeOptions): LogRange => ({
  ...(typeof tail === 'number' && { tail }),
  ...(since !== undefined && { since }),
  ...(until !== undefined && { until }),
})
