import { toPayloadFields } from '../lib/payload-fields.ts'
import type { EventRecord, NodeEvent, RawEvent } from './types.ts'

/** A record lists at most so many members, since a whole cluster may join at once. */
const MEMBERS_SHOWN = 100

/** An event as the history shows it. */
export const toEventRecord = (
  event: NodeEvent,
  by: { origin?: string; via?: string } = {},
): EventRecord => {
  const { index, id, time, type } = event
  return { index, id, time, type, ...details(event), ...by, handled: [] }
}

const details = (event: RawEvent): Partial<EventRecord> => {
  if ('members' in event) {
    const more_members = event.members.length - MEMBERS_SHOWN
    const members = event.members
      .slice(0, MEMBERS_SHOWN)
      .map(({ id, name, role, addr, status }) => ({ id, name, role, addr, status }))
    return { members, ...(more_members > 0 && { more_members }) }
  }
  if (!('payload' in event)) return {}
  const { name, ltime, payload } = event
  const large = event.type === 'user' ? event.large : undefined
  if (!large) return { name, ltime, ...toPayloadFields(payload) }
  return { name, ltime, payload_bytes: large.bytes, payload_digest: large.digest }
}
