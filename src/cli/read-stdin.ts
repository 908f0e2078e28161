import { MAX_LARGE_PAYLOAD_BYTES } from '../events/limits.ts'
import { CliError } from './cli-error.ts'

/** All of stdin. Throws CliError `usage` when it is more than any payload can be. */
export const readStdin = async (stdin: AsyncIterable<Uint8Array>): Promise<Buffer> => {
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of stdin) {
    chunks.push(chunk)
    bytes += chunk.length
    if (bytes > MAX_LARGE_PAYLOAD_BYTES) {
      throw new CliError(
        'usage',
        `read the payload from stdin: more than ${MAX_LARGE_PAYLOAD_BYTES} bytes`,
        {
          hint: 'send an address from which the data can be fetched instead',
        },
      )
    }
  }
  return Buffer.concat(chunks)
}
