import { MAX_LARGE_PAYLOAD_BYTES } from '../../events/bus/limits.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'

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

const VARIABLE = 'SERFNODE_ENDS_WITH_STDIN'

/** For the environment of a command that is run for another one, elsewhere. */
export const ENDS_WITH_STDIN = `${VARIABLE}=1`

/**
 * Calls `end` when stdin ends, in a command that was told so: the engine ends no `exec` whose caller
 * is gone, it only closes its stdin.
 */
export const abortOnStdinEnd = (
  { env, stdin }: Pick<CommandContext, 'env' | 'stdin'>,
  end: () => void,
) => {
  if (env[VARIABLE] !== '1') return
  const read = async (): Promise<void> => {
    try {
      for await (const _ of stdin) {
        // Nobody writes to it.
      }
    } finally {
      end()
    }
  }
  read().catch(() => {
    // One that cannot be read has ended, too.
  })
}
