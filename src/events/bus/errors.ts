import { SerfnodeError } from '../../lib/errors.ts'

/**
 * - `name`, `payload-size`: Serf would refuse the event, or accept it and then drop it
 * - `payload`: it begins with the prefix that is reserved for references to large payloads
 * - `disk`: a large payload could not be saved for other nodes to fetch
 * - `rate`: too many events; `facts.retry_after_ms` says when the next one is allowed
 * - `filter`: the filter is invalid, such as an empty one
 * - `no-member`: no live member has the requested name
 * - `timeout`: the query's timeout is invalid, or a large payload did not arrive in time
 * - `lost`: the connection to Serf closed during a query, or a large payload was evicted
 */
type EventErrorCode =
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
