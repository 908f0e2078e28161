import { createHash } from 'node:crypto'
import { MAX_LARGE_PAYLOAD_BYTES } from '../limits.ts'

/** What gossip carries in place of a large payload: its identity, and a member that has it. */
export type PayloadReference = {
  /** SHA-256, base64url. */
  digest: string
  bytes: number
  /** A member id. */
  origin: string
}

// No text begins with a zero byte, and the emitter rejects other payloads with this prefix.
const PREFIX = Buffer.from('\0serfnode/body/1 ')
const REFERENCE_PATTERN = /^([\w-]{43}) ([1-9]\d{0,6}) ([\w.-]{1,128})$/

export const payloadDigest = (bytes: Uint8Array): string =>
  createHash('sha256').update(bytes).digest('base64url')

export const encodeReference = ({ digest, bytes, origin }: PayloadReference): Buffer =>
  Buffer.concat([PREFIX, Buffer.from(`${digest} ${bytes} ${origin}`)])

export const hasReferencePrefix = (payload: Uint8Array): boolean =>
  PREFIX.equals(payload.subarray(0, PREFIX.length))

/** Undefined if the payload is an ordinary one, or an invalid reference. */
export const parseReference = (payload: Uint8Array): PayloadReference | undefined => {
  if (!hasReferencePrefix(payload)) return undefined
  const text = Buffer.from(payload.subarray(PREFIX.length)).toString('latin1')
  const [, digest, size, origin] = REFERENCE_PATTERN.exec(text) ?? []
  const bytes = Number(size)
  if (digest === undefined || origin === undefined || bytes > MAX_LARGE_PAYLOAD_BYTES)
    return undefined
  return { digest, bytes, origin }
}
