import { isUtf8 } from 'node:buffer'

/** The text with `$NAME` and `${NAME}` replaced, for the names in `values`; others stay as they are. */
export const replaceVariables = (text: string, values: Readonly<Record<string, string>>): string =>
  text.replace(/\$(?:\{(\w+)\}|(\w+))/g, (written, braced?: string, bare?: string) => {
    const name = braced ?? bare ?? ''
    return Object.hasOwn(values, name) ? (values[name] ?? '') : written
  })

const QUOTED = /^(["'])((?:(?!\1).)*)\1$/s

/** A text without the quotes around it: `docker run --env-file` takes them for a part of the value. */
export const stripQuotes = (text: string): string => QUOTED.exec(text.trim())?.[2] ?? text

export type PayloadFields = { payload: string } | { payload_base64: string }

/** Bytes as a field of JSON: a text exactly as it was sent, byte-order mark included, else base64. */
export const toPayloadFields = (bytes: Uint8Array): PayloadFields => {
  const buffer = Buffer.from(bytes)
  return isUtf8(buffer)
    ? { payload: buffer.toString() }
    : { payload_base64: buffer.toString('base64') }
}
