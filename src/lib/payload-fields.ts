import { isUtf8 } from 'node:buffer'

export type PayloadFields = { payload: string } | { payload_base64: string }

/** Bytes as a field of JSON: a text exactly as it was sent, byte-order mark included, else base64. */
export const toPayloadFields = (bytes: Uint8Array): PayloadFields => {
  const buffer = Buffer.from(bytes)
  return isUtf8(buffer)
    ? { payload: buffer.toString() }
    : { payload_base64: buffer.toString('base64') }
}
