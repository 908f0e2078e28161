import { CommandError } from '../../../lib/command-error.ts'
import { shellQuote } from '../../../lib/strings.ts'
import { parseReplicaCopy } from '../../../spec/service/replicated-volumes.ts'

/** A copy may be behind, and has the files of its engine too. `toHint` gets the quoted name of its volume. */
export const refuseReplicaCopy = (name: string, toHint: (volume: string) => string): void => {
  const { volume } = parseReplicaCopy(name) ?? {}
  if (volume)
    throw new CommandError('conflict', `${name} is one of the copies of a replicated volume`, {
      hint: toHint(shellQuote(volume)),
    })
}
