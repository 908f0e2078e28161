import { EventError } from './errors.ts'

export { EventError } from './errors.ts'

/** Serf's default limit for an encoded user event. */
export const MAX_USER_EVENT_BYTES = 512
/** Serf's default limit for an encoded query, including its filters. */
export const MAX_QUERY_BYTES = 1024
/** The largest event payload. Above gossip's limit, nodes fetch it from each other. */
export const MAX_LARGE_PAYLOAD_BYTES = 1_000_000

// Serf's messageUserEvent: type byte, map header, the four keys, a Lamport time of up to 32 bits
// and the coalesce flag.
const ENVELOPE_BYTES = 1 + 1 + 'xLTimexNamexPayloadxCC'.length + 5 + 1

/** Serf uses the old msgpack spec: a string has a 1-byte header up to 31 bytes, and 3 above. */
export const msgpackSize = (bytes: number): number => bytes + (bytes <= 31 ? 1 : 3)

/** The largest payload that gossip carries in an event of this name. */
export const maxPayloadBytes = (name: string): number =>
  MAX_USER_EVENT_BYTES - ENVELOPE_BYTES - msgpackSize(Buffer.byteLength(name)) - 3

const NAME_PATTERN = /^[!-~]{1,64}$/
const EXPECTED_NAME = 'expected 1 to 64 printable ASCII characters without spaces'

/** Throws EventError for a name or size that Serf would accept and then drop. */
export const checkEvent = (name: string, payload: Uint8Array): void => {
  if (!NAME_PATTERN.test(name)) {
    throw new EventError('name', `event name ${quoteName(name)}: ${EXPECTED_NAME}`)
  }
  const limit = maxPayloadBytes(name)
  if (payload.length > limit) {
    throw new EventError(
      'payload-size',
      `event ${name}: the payload has ${payload.length} bytes, at most ${limit} fit with this name`,
      { facts: { bytes: payload.length, limit } },
    )
  }
}

/** Throws EventError for an invalid or reserved query name. */
export const checkQueryName = (name: string): void => {
  if (NAME_PATTERN.test(name) && !name.startsWith('_serf_')) return
  const reason = name.startsWith('_serf_') ? '_serf_ is reserved for Serf' : EXPECTED_NAME
  throw new EventError('name', `query name ${quoteName(name)}: ${reason}`)
}

const quoteName = (name: string): string => JSON.stringify(name.slice(0, 80))

/** The largest answer that the member `id` can send. Serf's envelope takes the rest. */
export const maxAnswerBytes = (id: string): number => 1024 - 49 - Buffer.byteLength(id)
