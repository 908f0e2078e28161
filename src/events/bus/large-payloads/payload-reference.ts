import { createHash } from 'node:crypto'
import { MAX_LARGE_PAYLOAD_BYTES } from '../limits.ts'

/** What gossip carries of a large event: which payload it has, and the member that surely has it. */
export type PayloadReference = {
  /** SHA-256, base64url. */
  digest: string
  bytes: number
  /** A member id. */
  origin: string
}

// No text begins with a zero byte, and `raise` lets nobody else begin so.
const MARK = Buffer.from('\0serfnode/body/1 ')
const SHAPE = /^([\w-]{43}) ([1-9]\d{0,6}) ([\w.-]{1,128})$/

export const payloadDigest = (bytes: Uint8Array): string =>
  createHash('sha256').update(bytes).digest('base64url')

export const encodeReference = ({ digest, bytes, origin }: PayloadReference): Buffer =>
  Buffer.concat([MARK, Buffer.from(`${digest} ${bytes} ${origin}`)])

/** Whether a payload begins as the stand-in of a larger one. */
export const hasReferencePrefix = (payload: Uint8Array): boolean =>
  MARK.equals(payload.subarray(0, MARK.length))

/** What a payload stands in for; undefined when it is one of its own, or names what cannot be. */
export const parseReference = (payload: Uint8Array): PayloadReference | undefined => {
  if (!hasReferencePrefix(payload)) return undefined
  const text = Buffer.from(payload.subarray(MARK.length)).toString('latin1')
  const [, digest, size, origin] = SHAPE.exec(text) ?? []
  const bytes = Number(size)
  if (digest === undefined || origin === undefined || bytes > MAX_LARGE_PAYLOAD_BYTES)
    return undefined
  return { digest, bytes, origin }
}
