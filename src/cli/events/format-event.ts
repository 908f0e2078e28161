import type { EventRecord, EventSubject, HandlerResult } from '../../events/bus/types.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Screen } from '../../lib/terminal/screen.ts'
import { displayName, type Machines, NO_MACHINES } from '../../views/text/machines.ts'
import { formatRelease } from '../../views/text/release-id.ts'

const MAX_PAYLOAD_CHARS = 200
const MAX_NAMES = 8

/** Formats an event on one line. */
export const formatEvent = (
  record: EventRecord,
  { paint }: Pick<Screen, 'paint'>,
  machines = NO_MACHINES,
): string =>
  [
    `#${record.index}`,
    paint('dim', record.time.slice(0, 19).replace('T', ' ')),
    paint('cyan', record.type),
    ...formatDetails(record, machines),
    ...record.handled.map((result) => formatHandlerResult(result, { paint })),
  ].join('  ')

export const formatHandlerResult = (
  { handler, outcome, ms, error }: HandlerResult,
  { paint }: Pick<Screen, 'paint'>,
): string => {
  const text = `${printable(handler)}: ${outcome} in ${Math.round(ms)} ms`
  const reason = error === undefined ? '' : ` (${printable(error)})`
  return paint(outcome === 'ok' ? 'green' : 'red', `${text}${reason}`)
}

const formatSubjects = (subjects: readonly EventSubject[], unlisted = 0): string => {
  const listed = subjects.slice(0, MAX_NAMES).map(formatSubject)
  const more = subjects.length - listed.length + unlisted
  return printable([...listed, ...(more > 0 ? [`and ${more} more`] : [])].join(', '))
}

const formatSubject = ({
  id,
  host,
  from_host,
  release,
  release_name,
  reason,
}: EventSubject): string =>
  [
    id,
    release !== undefined && formatRelease({ release, release_name }),
    from_host && `from ${from_host}`,
    host && host !== id && `${from_host ? 'to' : 'on'} ${host}`,
    reason && `(${reason})`,
  ]
    .filter(Boolean)
    .join(' ')

const formatDetails = (record: EventRecord, machines: Machines): string[] => {
  const formatName = (name: string): string => printable(displayName(machines, name))
  const { name, payload, payload_base64, members = [], more_members = 0 } = record
  if (record.subjects?.length === 0) return ['no host']
  if (record.subjects) return [formatSubjects(record.subjects, record.more_subjects)]
  if (name === undefined) {
    const listed = members.slice(0, MAX_NAMES).map((member) => formatName(member.name))
    const more = members.length - listed.length + more_members
    const names = [...listed, ...(more > 0 ? [`and ${more} more`] : [])].join(', ')
    return names === '' ? [] : [names]
  }
  const bytes = record.payload_bytes
  const large = bytes === undefined ? undefined : `${bytes} bytes`
  const text = payload ?? large ?? `base64 ${payload_base64 ?? ''}`
  const truncated =
    text.length > MAX_PAYLOAD_CHARS ? `${text.slice(0, MAX_PAYLOAD_CHARS)}...` : text
  const by = record.origin === undefined ? [] : [`by ${formatName(record.origin)}`]
  const via = record.via === undefined ? [] : [`via ${printable(record.via)}`]
  return [
    printable(name),
    ...(truncated === '' ? [] : [printable(truncated)]),
    [...by, ...via].join(' '),
  ].filter(Boolean)
}
