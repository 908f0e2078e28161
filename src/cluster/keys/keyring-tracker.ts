import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { KeyEpochs } from '../secret/secret.ts'
import { advertisedKeyEpoch, identifyKeyEpochs, type KeyMember } from './keyring.ts'

export type KeyringTrackerOptions = {
  secret: Buffer
  /** The key epochs that the node started with. */
  epochs: KeyEpochs
  /** Reads the local Serf's keys, the primary first. Returns undefined if they cannot be read. */
  readKeys(): Promise<readonly string[] | undefined>
  /** All live members, this node included. */
  members(): readonly KeyMember[]
  /** Saves and advertises the key epochs, and makes a restarted Serf begin with them. */
  onKeyEpochs(epochs: KeyEpochs): Promise<void>
  log: Logger
}

/** The number of advertised key epochs that are tried to identify an unknown key. */
const MAX_ADVERTISED_EPOCHS = 8
const FOREIGN_KEY_WARNING =
  'the gossip key was set manually, so a node that restarts will not know it; to fix this: serfnode keys rotate'

/** Tracks the key epochs of the local Serf and saves them when they change. */
export const createKeyringTracker = (options: KeyringTrackerOptions) => {
  const { secret, log } = options
  let keyring = options.epochs
  let candidates: readonly number[] = []
  let savedJson = JSON.stringify(keyring)
  let isForeign = false
  let lastError = ''
  let identifiedInput = ''

  /** If saving fails, the node keeps following the cluster and retries at the next refresh. */
  const save = async (epochs: KeyEpochs): Promise<void> => {
    savedJson = ''
    try {
      await options.onKeyEpochs(epochs)
      savedJson = JSON.stringify(epochs)
      lastError = ''
    } catch (error) {
      const message = describeError(error)
      if (message !== lastError)
        log.warn({ error: message }, 'could not save the gossip keys, trying again')
      lastError = message
    }
  }
  const advertisedEpochs = (): number[] => {
    const epochs = options.members().flatMap(({ tags }) => advertisedKeyEpoch(tags) ?? [])
    return [...new Set(epochs)].slice(0, MAX_ADVERTISED_EPOCHS)
  }

  return {
    keyring: (): KeyEpochs => keyring,
    save,
    /** Takes and saves key epochs that Serf has confirmed, without reading its keys. */
    adopt: async (epochs: KeyEpochs): Promise<void> => {
      keyring = epochs
      identifiedInput = ''
      await save(epochs)
    },
    /** Sets further key epochs, however distant, that `refresh` tries when it identifies keys. */
    addCandidates: (epochs: readonly number[]): void => {
      candidates = epochs
    },
    /** Reads the local Serf's keys. */
    refresh: async (): Promise<void> => {
      const keys = await options.readKeys()
      if (keys === undefined) return
      const known = [...keyring.epochs, ...candidates]
      // Cached, because deriving the keys on every refresh would be 5% of an idle agent's CPU time.
      const input = JSON.stringify([keys, known, advertisedEpochs()])
      const identified =
        input === identifiedInput
          ? keyring
          : (identifyKeyEpochs(secret, keys, known) ??
            identifyKeyEpochs(secret, keys, [...known, ...advertisedEpochs()]))
      if (identified === undefined) {
        if (!isForeign) log.warn({}, FOREIGN_KEY_WARNING)
        isForeign = true
        return
      }
      isForeign = false
      identifiedInput = input
      keyring = identified
      if (JSON.stringify(identified) !== savedJson) await save(identified)
    },
  }
}
