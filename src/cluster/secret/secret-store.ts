import { createSerialQueue } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pendingSecret, type SecretState } from './replace/secret-state.ts'

type SecretStoreOptions = {
  /** Resolves once the state is on disk. */
  save(state: SecretState): Promise<void>
  onChange(next: SecretState, before: SecretState): void
  log: Logger
}

/** Holds the secret of a running node, and is the only writer of its file. */
export const createSecretStore = (initial: SecretState, options: SecretStoreOptions) => {
  const serialize = createSerialQueue()
  let state = initial

  const save = async (next: SecretState): Promise<void> => {
    try {
      await options.save(next)
    } catch (error) {
      // The accepted secret is on disk already, so a full disk must not keep the node from using it.
      if (!pendingSecret(state)?.equals(next.secret)) throw error
      options.log.warn(
        { error: describeError(error) },
        'could not save the change of the secret; after a restart this node repeats it',
      )
    }
  }

  return {
    current: (): SecretState => state,
    /** Applies a transition once its result is saved. Transitions run one at a time. */
    update: <Result extends { next: SecretState }>(
      transition: (current: SecretState) => Result,
    ): Promise<Result> =>
      serialize(async () => {
        const [before, result] = [state, transition(state)]
        if (result.next === before) return result
        await save(result.next)
        state = result.next
        options.onChange(state, before)
        return result
      }),
  }
}

export type SecretStore = ReturnType<typeof createSecretStore>
