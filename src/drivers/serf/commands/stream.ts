import * as v from 'valibot'
import type { SerfStreamCommand } from '../command.ts'
import type { SerfMember } from '../member.ts'
import {
  createParser,
  WireBytesSchema,
  WireStringSchema,
  wireEnum,
  wireStruct,
  wireUint,
} from '../wire-schema.ts'
import { parseMembers } from './members.ts'

/** `*`, or a comma-separated list of `member-join`, ..., `user`, `user:NAME`, `query`, `query:NAME`. */
type StreamRequest = { types: string }

const MEMBER_EVENTS = [
  'member-join',
  'member-leave',
  'member-failed',
  'member-update',
  'member-reap',
] as const

export type SerfMemberEvent = { type: (typeof MEMBER_EVENTS)[number]; members: SerfMember[] }

/** `ltime` is Serf's logical clock. A peer can push it above 2^53, where it is rounded. */
export type SerfUserEvent = {
  type: 'user'
  name: string
  ltime: number
  payload: Uint8Array
  coalesce: boolean
}

/** `id` is for `respond`, on the same connection. */
export type SerfQueryEvent = {
  type: 'query'
  id: number
  name: string
  ltime: number
  payload: Uint8Array
}

export type SerfEvent = SerfMemberEvent | SerfUserEvent | SerfQueryEvent

const parseEventType = createParser(
  wireStruct({ Event: wireEnum([...MEMBER_EVENTS, 'user', 'query']) }, ({ Event }) => Event),
)

const messageEntries = { Name: WireStringSchema, LTime: v.number(), Payload: WireBytesSchema }

const parseUserEvent = createParser(
  wireStruct(
    { ...messageEntries, Coalesce: v.boolean() },
    (fields): SerfUserEvent => ({
      type: 'user',
      name: fields.Name,
      ltime: fields.LTime,
      payload: fields.Payload,
      coalesce: fields.Coalesce,
    }),
  ),
)

const parseQueryEvent = createParser(
  wireStruct(
    { ...messageEntries, ID: wireUint() },
    (fields): SerfQueryEvent => ({
      type: 'query',
      id: fields.ID,
      name: fields.Name,
      ltime: fields.LTime,
      payload: fields.Payload,
    }),
  ),
)

// > {Type: str}
// < records {Event: member-*, Members: [member]}
//         | {Event: user, LTime: uint64, Name: str, Payload: bin, Coalesce: bool}
//         | {Event: query, ID: uint64, LTime: uint64, Name: str, Payload: bin}
export const stream: SerfStreamCommand<StreamRequest, SerfEvent> = {
  name: 'stream',
  request: ({ types }) => ({ Type: types }),
  record: (body) => {
    const type = parseEventType(body)
    if (type === 'user') return parseUserEvent(body)
    if (type === 'query') return parseQueryEvent(body)
    return { type, members: parseMembers(body) }
  },
}
