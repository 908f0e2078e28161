import { isUtf8 } from 'node:buffer'

/** Replaces `$NAME` and `${NAME}` for the names in `values`, and leaves other variables unchanged. */
export const replaceVariables = (text: string, values: Readonly<Record<string, string>>): string =>
  text.replace(/\$(?:\{(\w+)\}|(\w+))/g, (original, braced?: string, bare?: string) => {
    const name = braced ?? bare ?? ''
    return Object.hasOwn(values, name) ? (values[name] ?? '') : original
  })

const QUOTED = /^(["'])((?:(?!\1).)*)\1$/s

/** Removes surrounding quotes, which `docker run --env-file` keeps as part of the value. */
export const stripQuotes = (text: string): string => QUOTED.exec(text.trim())?.[2] ?? text

export type PayloadFields = { payload: string } | { payload_base64: string }

/** Bytes as a JSON field: valid UTF-8 as the exact string, including a byte-order mark, and anything else as base64. */
export const toPayloadFields = (bytes: Uint8Array): PayloadFields => {
  const buffer = Buffer.from(bytes)
  return isUtf8(buffer)
    ? { payload: buffer.toString() }
    : { payload_base64: buffer.toString('base64') }
}

export const withLastLine = (reason: string | undefined, lines: readonly string[] = []): string =>
  [reason, lines.at(-1) && `“${lines.at(-1)}”`].filter(Boolean).join('; ')

/** As one word of a shell's command line. */
export const shellQuote = (word: string): string =>
  /^[\w@%+=:,./[\]-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`

/** UTF-8, unless a byte order mark says UTF-16, which is what `>` writes in Windows PowerShell. The mark is dropped. */
export const decodeFile = (bytes: Buffer): string => {
  const encodings: Record<string, string> = { fffe: 'utf-16le', feff: 'utf-16be' }
  return new TextDecoder(encodings[bytes.toString('hex', 0, 2)]).decode(bytes)
}
