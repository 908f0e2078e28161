import type { CommandContext } from './command.ts'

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
