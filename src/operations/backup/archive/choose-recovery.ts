// Which time `--at` means, and from which base backup a recovery gets there. Pure.
import { CommandError } from '../../../lib/command-error.ts'
import type { RecoveryWindow } from './archive-windows.ts'

/** Without `time`, it replays all that the archive has. */
export type Recovery = Pick<RecoveryWindow, 'service' | 'archive'> &
  Omit<RecoveryWindow['bases'][number], 'time'> & { time?: string | undefined }

const TIME = /^(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d)(:\d\d(?:\.\d+)?)? ?(Z|UTC|[+-]\d\d(?::?\d\d)?)?$/i

/** To the second, as `--at` takes it. */
export const formatTime = (time: string): string => `${time.slice(0, 19).replace('T', ' ')} UTC`

/** A time without a zone is one of this machine. `words` names the zone. Throws CommandError. */
export const parseRecoveryTime = (text: string): { time?: string; words: string } => {
  if (text === 'latest') return { words: 'its last archived commit' }
  const [, day = '', minute, seconds = ':00', zone] = TIME.exec(text.trim()) ?? []
  const written = `${day}T${minute}${seconds}`
  const offset = zone
    ?.replace(/^[a-z]+$/i, 'Z')
    .replace(/^(.\d\d):?(\d\d)?$/, (_, hours, rest = '00') => `${hours}:${rest}`)
  const date = new Date(`${written}${offset ?? ''}`)
  // Date accepts 30 February, and the hour that summer time skips.
  const again = offset
    ? new Date(`${written}Z`)
    : new Date(date.getTime() - date.getTimezoneOffset() * 60_000)
  if (Number.isNaN(date.getTime()) || !again.toISOString().startsWith(`${day}T${minute}`))
    throw new CommandError(
      'usage',
      `--at ${text}: ${day ? 'there is no such time' : 'expected a date and a time'}`,
      {
        hint: 'write it like "2027-01-05 14:02" or "2027-01-05 13:02:30 UTC", or say latest',
      },
    )
  const time = date.toISOString()
  const name = offset === 'Z' ? 'UTC' : (offset ?? Intl.DateTimeFormat().resolvedOptions().timeZone)
  const local = `${written.replace('T', ' ')} ${name}`
  return { time, words: name === 'UTC' ? local : `${local} (${formatTime(time)})` }
}

export const describeWindow = ({ from, until }: RecoveryWindow): string =>
  `from ${formatTime(from)} to ${formatTime(until)}`

/** `base` counts back from the last base backup before that time. */
export const toRecovery = (
  { service, archive, bases }: RecoveryWindow,
  time?: string,
  back = 0,
): Recovery => {
  const earlier = bases.filter((base) => time === undefined || base.time <= time)
  return { service, archive, ...earlier[Math.max(0, earlier.length - 1 - back)]!, time }
}

/** The last window of each archive. */
export const listEnds = (windows: readonly RecoveryWindow[]): RecoveryWindow[] => [
  ...new Map(windows.map((each) => [each.archive, each])).values(),
]

type RecoveryRequest = { service: string; time?: string | undefined; archive?: string | undefined }

/** `windows` has the oldest first. `command` is the user's, for advice. Throws CommandError. */
export const chooseRecovery = (
  windows: readonly RecoveryWindow[],
  { service, time, archive }: RecoveryRequest,
  command: string,
): Recovery => {
  const own = windows.filter(
    (each) => each.service === service && each.archive === (archive ?? each.archive),
  )
  if (own.length === 0)
    throw new CommandError(
      'not-found',
      `${service} has no archive${archive ? ` ${archive}` : ' with a base backup yet'}`,
      {
        hint: [{ text: 'to list what can be restored', command: 'serfnode backup ls' }],
      },
    )
  const fitting = listEnds(
    own.filter(({ from, until }) => !time || (from <= time && time <= until)),
  )
  if (fitting.length === 1) return toRecovery(fitting[0]!, time)
  if (fitting.length === 0)
    throw new CommandError(
      'not-found',
      `the archive of ${service} cannot return to ${formatTime(time ?? '')}`,
      {
        hint: `nothing was changed; it can return to any time ${own.map(describeWindow).join(', and ')}`,
      },
    )
  throw new CommandError(
    'conflict',
    `${service} has several archives, and a new database may have been empty; choose one`,
    {
      hint: fitting.map((each) => [
        { text: describeWindow(each), command: `${command} --archive ${each.archive}` },
      ]),
    },
  )
}
