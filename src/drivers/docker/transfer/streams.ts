// What an upload to an engine passes through. Nothing is read until the result is.
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'

export const MEGABYTE = 1e6

export const toMegabytes = (bytes: number): number => Math.round(bytes / MEGABYTE)

/** Passes the chunks through and reports the size of each. */
export async function* countBytes(
  bytes: AsyncIterable<Buffer>,
  onChunk: (size: number) => void,
): AsyncGenerator<Buffer> {
  for await (const chunk of bytes) {
    onChunk(chunk.length)
    yield chunk
  }
}

/** The engine recognises gzip in an image's archive, and in a build context. */
export async function* compress(
  bytes: AsyncIterable<Buffer>,
  level: number,
): AsyncGenerator<Buffer> {
  const gzip = createGzip({ level })
  pipeline(bytes, gzip).catch(() => {
    // Whoever reads the stream gets the same error.
  })
  yield* gzip
}
