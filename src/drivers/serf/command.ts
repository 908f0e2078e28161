import type { RequestBody } from './codec.ts'
import { SerfError } from './errors.ts'

/** A command with one response. Without `request` or `response`, that direction has no body. */
export type SerfCommand<Request, Response> = {
  name: string
  /** Builds the body. Throws SerfError `refused` for values that would make Serf close the connection. */
  request?: (request: Request) => RequestBody
  /** Parses the response body, which Serf also sends after an error text. */
  response?: (body: unknown) => Response
  /** The time that Serf itself may need, in addition to the ordinary timeout. */
  extraTimeoutMs?: number
  /** Whether the command's errors may be temporary, such as a peer that is down. */
  isRetryable?: boolean
  /** The `facts` of the error, if Serf sends a body with its error text. */
  facts?: (response: Response, errorText: string) => Record<string, unknown>
  /** The likely reason if Serf closes the connection instead of responding. */
  closeHint?: string
}

/** A command whose response is followed by a stream of records. */
export type SerfStreamCommand<Request, Item> = {
  name: string
  request: (request: Request) => RequestBody
  /** Parses a record. Returns undefined to skip it. */
  record: (body: unknown) => Item | undefined
  /** Whether this record ends the stream. If absent, only `stop` or a closed connection ends it. */
  isLast?: (item: Item) => boolean
}

/** A string is sent as UTF-8. */
export type SerfPayload = Uint8Array | string

/** Bytes are encoded as `bin`. No payload is nil, which Serf's own `_serf_ping` requires. */
export const encodePayload = (payload: SerfPayload | undefined): Uint8Array | null => {
  if (payload === undefined) return null
  return typeof payload === 'string' ? new TextEncoder().encode(payload) : payload
}

/** Serf closes the connection if a number does not fit its Go type, so check it first. */
export const checkUint = (field: string, value: number, max: number): number => {
  if (Number.isInteger(value) && value >= 0 && value <= max) return value
  throw new SerfError('refused', `${field}: expected an integer from 0 to ${max}`, {
    facts: { value },
  })
}
