// An event as `docker compose events` prints it, with its host. Times are local.

import { printable } from '../../lib/terminal/printable.ts'
import type { ReplicaEvent } from '../../operations/monitor/project-events.ts'

const INTERNAL_LABEL = /^(com\.docker\.compose|io\.serfnode)\./

const listAttributes = ({ Actor }: ReplicaEvent): [string, string][] =>
  Object.entries(Actor.Attributes).filter(([name]) => !INTERNAL_LABEL.test(name))

/** `2030-01-31T12:00:00.000000`, and `Z` or `+01:00`. */
const formatLocalTime = ({ timeNano }: ReplicaEvent): [time: string, zone: string] => {
  const micros = Math.round(timeNano / 1000)
  const ms = Math.floor(micros / 1000)
  const offsetMs = -new Date(ms).getTimezoneOffset() * 60_000
  const offset = new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)
  return [
    new Date(ms + offsetMs).toISOString().replace('Z', `${micros % 1000}`.padStart(3, '0')),
    offsetMs === 0 ? 'Z' : `${offsetMs > 0 ? '+' : '-'}${offset}`,
  ]
}

export const formatEventJson = (event: ReplicaEvent): string =>
  JSON.stringify({
    action: event.Action,
    attributes: Object.fromEntries(listAttributes(event)),
    host: event.host,
    id: event.Actor.ID,
    service: event.service,
    time: formatLocalTime(event).join(''),
    type: 'container',
  })

/** Compose leaves an empty line after each event. */
export const formatEventText = (event: ReplicaEvent): string => {
  const pairs = [...listAttributes(event), ...(event.host ? [['host', event.host]] : [])]
  const attributes = pairs.map((pair) => pair.join('=')).join(', ')
  const time = formatLocalTime(event)[0].replace('T', ' ')
  return `${printable(`${time} container ${event.Action} ${event.Actor.ID} (${attributes})`)}\n`
}
