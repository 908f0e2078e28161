import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { KeyEpochs } from '../secret/secret.ts'
import type { KeyMember } from './keyring.ts'
import { advertisedKeyEpoch, identifyKeyEpochs } from './keyring.ts'

export type KeyringTrackerOptions = {
  secret: Buffer
  /** The epochs that the node was started with. */
  epochs: KeyEpochs
  /** The keys that the own serf has, the one in use first; undefined when they cannot be read. */
  readKeys(): Promise<readonly string[] | undefined>
  /** All live members, this node included. */
  members(): readonly KeyMember[]
  /** Saves and advertises the epochs, and has a restarted serf begin with them. */
  onEpochs(epochs: KeyEpochs): Promise<void>
  log: Logger
}

/** At most so many epochs advertised by members are tried on an unknown key. */
const MOST_TOLD = 8
const FOREIGN =
  'the gossip key was set by hand, so a node that restarts will not know it; to fix this: serfnode keys rotate'

/** Follows the key epochs of this node's serf and saves them when they change. */
export const createKeyringTracker = (options: KeyringTrackerOptions) => {
  const { secret, log } = options
  let ring = options.epochs
  let learned: readonly number[] = []
  let kept = JSON.stringify(ring)
  let isForeign = false
  let said = ''
  let recognised = ''

  /** When saving fails, the node goes on following the cluster and tries again at the next look. */
  const keep = async (epochs: KeyEpochs): Promise<void> => {
    kept = ''
    try {
      await options.onEpochs(epochs)
      kept = JSON.stringify(epochs)
      said = ''
    } catch (error) {
      const text = describeError(error)
      if (text !== said) log.warn({ error: text }, 'could not save the gossip keys, trying again')
      said = text
    }
  }
  const told = (): number[] => {
    const all = options.members().flatMap(({ tags }) => advertisedKeyEpoch(tags) ?? [])
    return [...new Set(all)].slice(0, MOST_TOLD)
  }

  return {
    ring: (): KeyEpochs => ring,
    keep,
    /** Adds epochs, however far from this node's own, that `look` tries to recognise keys by. */
    learn: (epochs: readonly number[]): void => {
      learned = epochs
    },
    /** Reads the keys of this node's serf. */
    look: async (): Promise<void> => {
      const keys = await options.readKeys()
      if (keys === undefined) return
      const known = [...ring.epochs, ...learned]
      // Deriving keys at every look would be a twentieth of an idle agent's work.
      const seen = JSON.stringify([keys, known, told()])
      const found =
        seen === recognised
          ? ring
          : (identifyKeyEpochs(secret, keys, known) ??
            identifyKeyEpochs(secret, keys, [...known, ...told()]))
      if (found === undefined) {
        if (!isForeign) log.warn({}, FOREIGN)
        isForeign = true
        return
      }
      isForeign = false
      recognised = seen
      ring = found
      if (JSON.stringify(found) !== kept) await keep(found)
    },
  }
}
