import { DecodeError, Decoder, encode } from '@msgpack/msgpack'
import { SerfError } from './errors.ts'

/** Plain data, with payloads as bytes. */
export type RequestBody = { readonly [field: string]: unknown }

/** The header and the optional body: two msgpack values, without framing. */
export const encodeRequest = (command: string, seq: number, body?: RequestBody): Uint8Array => {
  const header = encode({ Command: command, Seq: seq })
  return body === undefined ? header : Buffer.concat([header, encode(body)])
}

/**
 * The decoder puts this before every map key. Tags come from other members, so a key may be
 * `constructor` or `__proto__`, which the library would reject, closing the connection.
 */
export const KEY_MARK = ':'

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true })

/** Invalid UTF-8 becomes U+FFFD: one member's name must not close the connection. */
export const decodeText = (bytes: Uint8Array): string => utf8.decode(bytes)

// A whole response is held in memory. 32 MiB fit about 40,000 members with the largest tags that
// Serf allows, and no single string or payload comes near 1 MiB.
const MAX_VALUE_BYTES = 32 * 2 ** 20
const MAX_BYTES = 2 ** 20
const MAX_ITEMS = 100_000

const DECODER_OPTIONS = {
  // Decode strings as bytes: Serf builds with the old msgpack send payloads and addresses as `str`.
  rawStrings: true,
  maxStrLength: MAX_BYTES,
  maxBinLength: MAX_BYTES,
  maxExtLength: MAX_BYTES,
  maxArrayLength: MAX_ITEMS,
  maxMapLength: MAX_ITEMS,
  keyDecoder: {
    canBeCached: () => true,
    decode: (bytes: Uint8Array, offset: number, length: number) =>
      KEY_MARK + decodeText(bytes.subarray(offset, offset + length)),
  },
}

/**
 * Decodes msgpack values from chunks that may be split anywhere. Strings and payloads are views of
 * the input (copy what you keep), and map keys start with `KEY_MARK`. Throws SerfError `malformed` for
 * invalid or oversized data, and rethrows errors of `source`. A truncated last value is dropped.
 */
export async function* decodeValues(
  source: AsyncIterable<Uint8Array>,
  maxValueBytes = MAX_VALUE_BYTES,
): AsyncGenerator<unknown, void, undefined> {
  let bufferedBytes = 0
  const limitSize = async function* () {
    for await (const chunk of source) {
      bufferedBytes += chunk.length
      if (bufferedBytes > maxValueBytes) {
        throw new SerfError('malformed', `read from serf: a value over ${maxValueBytes} bytes`)
      }
      yield chunk
    }
  }
  try {
    for await (const value of new Decoder(DECODER_OPTIONS).decodeStream(limitSize())) {
      bufferedBytes = 0
      yield value
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    throw new SerfError('malformed', 'read from serf: not msgpack', { cause: error })
  }
}
