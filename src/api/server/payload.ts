import { HttpError } from './http-error.ts'

/** The bytes of a body's `payload` (a text as it is, other JSON as its text) or `payload_base64`. */
export const decodePayload = (body: Readonly<Record<string, unknown>>): Uint8Array => {
  const { payload, payload_base64: base64 } = body
  if (base64 === undefined) {
    if (payload === undefined) return new Uint8Array()
    return Buffer.from(typeof payload === 'string' ? payload : textOf(payload))
  }
  if (payload !== undefined) {
    throw new HttpError('json', 'payload and payload_base64 are both given; keep one')
  }
  const legal = typeof base64 === 'string' && /^[A-Za-z0-9+/]*={0,2}$/.test(base64)
  if (!legal) throw new HttpError('json', 'payload_base64: expected base64')
  return Buffer.from(base64, 'base64')
}

// JSON.parse takes deeper nesting than JSON.stringify.
const textOf = (payload: unknown): string => {
  try {
    return JSON.stringify(payload)
  } catch (error) {
    throw new HttpError('json', 'payload: is nested too deep', { cause: error })
  }
}
