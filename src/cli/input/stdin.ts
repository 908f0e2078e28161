import { MAX_LARGE_PAYLOAD_BYTES } from '../../events/bus/limits.ts'
import { readUpTo } from '../../lib/async.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { CommandContext } from '../command.ts'

/** Reads all of stdin. Throws CommandError `usage` if it exceeds the largest payload. */
export const readStdin = async (stdin: AsyncIterable<Uint8Array>): Promise<Buffer> => {
  const payload = await readUpTo(stdin, MAX_LARGE_PAYLOAD_BYTES)
  if (payload.length <= MAX_LARGE_PAYLOAD_BYTES) return payload
  const message = `read the payload from stdin: more than ${MAX_LARGE_PAYLOAD_BYTES} bytes`
  throw new CommandError('usage', message, {
    hint: 'send an address from which the data can be fetched instead',
  })
}

const ENDS_WITH_STDIN_VARIABLE = 'SERFNODE_ENDS_WITH_STDIN'

/** Set in the environment of a command that is forwarded into a node. */
export const ENDS_WITH_STDIN = `${ENDS_WITH_STDIN_VARIABLE}=1`

/**
 * In a forwarded command, calls `abort` when stdin closes. Docker does not kill an exec whose
 * caller has disconnected; it only closes its stdin.
 */
export const abortOnStdinEnd = (
  { env, stdin }: Pick<CommandContext, 'env' | 'stdin'>,
  abort: () => void,
) => {
  if (env[ENDS_WITH_STDIN_VARIABLE] !== '1') return
  const drain = async (): Promise<void> => {
    try {
      for await (const _ of stdin) {
        // No data is expected.
      }
    } finally {
      abort()
    }
  }
  drain().catch(() => {
    // A read error counts as the end of stdin.
  })
}
