import { SerfnodeError } from '../../lib/errors.ts'

/**
 * - `name`, `payload-size`: what Serf would take and then drop, or refuse
 * - `payload`: one that begins as only our own stand-ins for large ones do
 * - `disk`: a large payload cannot be kept for the others to fetch
 * - `rate`: more events than this node may raise; `facts.retry_after_ms` says when the next one may
 * - `filter`: a filter that fits nothing, or everything by mistake
 * - `no-member`: nobody alive has the name that was asked for
 * - `timeout`: not a time that a query can last; or a large payload did not come in time
 * - `lost`: serf went away while it asked; or a large payload has had to make room
 */
export type EventErrorCode =
  | 'name'
  | 'payload-size'
  | 'payload'
  | 'disk'
  | 'rate'
  | 'filter'
  | 'no-member'
  | 'timeout'
  | 'lost'

export class EventError extends SerfnodeError<EventErrorCode> {}
