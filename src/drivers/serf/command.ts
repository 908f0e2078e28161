import type { RequestBody } from './codec.ts'
import { SerfError } from './errors.ts'

/** A command that is answered once. A missing `request` or `response` means: no body there. */
export type SerfCommand<Request, Response> = {
  name: string
  /** The body sent; throws SerfError `refused` for what Serf would close the connection over. */
  request?: (request: Request) => RequestBody
  /** Reads the body of the answer, which comes after an error text too. */
  response?: (body: unknown) => Response
  /** What Serf itself may take on top of an ordinary answer. */
  slowMs?: number
  /** Whether an error of this command may go away by itself (a peer is down, a member did not answer). */
  heals?: boolean
  /** The facts of the error, when Serf sends a body with an error text. */
  facts?: (response: Response, errorText: string) => Record<string, unknown>
  /** Why Serf may close the connection instead of answering. */
  closedBecause?: string
}

/** A command whose answer is followed by records. */
export type SerfStreamCommand<Request, Item> = {
  name: string
  request: (request: Request) => RequestBody
  /** Undefined for a record to skip. */
  record: (body: unknown) => Item | undefined
  /** Whether this record ends the stream; without it only `stop` or the connection's end does. */
  isLast?: (item: Item) => boolean
}

/** A payload to send; a text goes as UTF-8. */
export type SerfPayload = Uint8Array | string

/** Bytes, so that it goes as `bin`; nil for none, as Serf's own `_serf_ping` demands. */
export const encodePayload = (payload: SerfPayload | undefined): Uint8Array | null => {
  if (payload === undefined) return null
  return typeof payload === 'string' ? new TextEncoder().encode(payload) : payload
}

/** Go closes the connection when a number does not fit its type, so look first. */
export const checkUint = (what: string, value: number, max: number): number => {
  if (Number.isInteger(value) && value >= 0 && value <= max) return value
  throw new SerfError('refused', `${what}: expected a whole number from 0 to ${max}`, {
    facts: { value },
  })
}
