// Rotates the gossip key. Keys are derived from the cluster secret and a key epoch, so nodes only
// need to agree on numbers. Every node tracks its own Serf's keyring and catches up on rotations
// that it missed. The oldest working node completes rotations and removes old keys.

import { createSerialQueue, createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { FIELD_VALIDATORS } from '../catalog/fields.ts'
import { ClusterError } from '../cluster-error.ts'
import type { PeerAddress } from '../rpc/peer-client.ts'
import { type KeyEpochs, MAX_KEY_EPOCH, MAX_KEYRING_SIZE, toKeyEpochs } from '../secret/secret.ts'
import { convergeKeys } from './converge-keys.ts'
import { createKeyCommands, type KeySerf } from './key-commands.ts'
import { advertisedKeyEpoch, type KeyMember, nearbyKeyEpochs } from './keyring.ts'
import { createKeyringTracker, type KeyringTrackerOptions } from './keyring-tracker.ts'

/** A missing member and its peer address. Plain Serf agents have none. */
export type AbsentNode = { name: string; address?: PeerAddress }

export type KeyManagerOptions = KeyringTrackerOptions & {
  self: string
  serf(): KeySerf
  /** Whether the peer channel of this member answers. */
  isReachable(id: string): boolean
  /** Members that disappeared recently without leaving. */
  absent(): readonly AbsentNode[]
  /** Nodes that should be in the cluster but are not members here. */
  seeds(): readonly PeerAddress[]
  /** Fetches a node's key epochs over the peer channel. Returns undefined if that fails. */
  fetchEpochs(address: PeerAddress, signal: AbortSignal): Promise<KeyEpochs | undefined>
  /** Called with a warning while old keys are kept for absent members, else with undefined. */
  onOldKeysKept(message: string | undefined): void
  joinNow(): void
  signal: AbortSignal
  pollMs?: number
  /** Resolves if the members or Serf's keys may have changed since it last resolved. */
  untilChanged?(signal: AbortSignal): Promise<void>
  rotateMs?: number
  /** Returns a number in [0, 1). */
  random?: () => number
}

/** The keyring as the API shows it. Old keys are kept for the nodes in `kept_for`. */
type KeyringStatus = { epoch: number; epochs: number[]; members: number; kept_for: string[] }

const PEERS_PER_ROUND = 3
const RETRY_MS = 1_000
/** Converging queries all members, so it is repeated only this often while nothing changes. */
const RECONVERGE_MS = 300_000
/** Nodes that learn of a new key epoch together wait a random time that grows with the cluster. */
const JITTER_MS_PER_MEMBER = 250
const MAX_JITTER_MS = 30_000
/** Seeds may be out of date, so a node that sees other members asks them only every nth round. */
const SEED_ROUND_INTERVAL = 10

export const createKeyManager = (options: KeyManagerOptions) => {
  const { secret, log, signal } = options
  const commands = createKeyCommands(options.serf, secret)
  const wake = createWaker()
  const { refresh, addCandidates, save, adopt, keyring } = createKeyringTracker(options)
  const serialize = createSerialQueue()
  let peersAsked = 0
  let rounds = 0
  let roundsAsOldest = 0
  let isUnfinished = false
  let convergedState = ''
  let reconvergeAt = 0

  const newestEpoch = (): number => Math.max(...keyring().epochs)
  /**
   * Newer key epochs that members advertise. Any holder of the gossip key can advertise any epoch, so
   * this is only a reason to ask the members which keys they hold.
   */
  const advertisedNewerEpochs = (): number[] => {
    const plausible = new Set(
      nearbyKeyEpochs(keyring().epochs).filter((epoch) => epoch > newestEpoch()),
    )
    const epochs = options.members().flatMap(({ tags }) => advertisedKeyEpoch(tags) ?? [])
    return [...new Set(epochs)].filter((epoch) => plausible.has(epoch))
  }

  const advance = async (epoch: number, others: readonly number[] = []): Promise<void> => {
    for (const keyEpoch of new Set([...others, epoch])) await commands.install(keyEpoch)
    const held = [...keyring().epochs, ...others, epoch]
    // Save before switching, so that a node that dies in between can still rejoin its cluster.
    await save(toKeyEpochs(keyring().epoch, held))
    await commands.use(epoch)
    // Serf empties its keyring file for each key command, and the oldest node may just be sending one.
    await adopt(toKeyEpochs(epoch, held))
    await refresh()
  }

  /** Adopts a key epoch that the rest of the cluster began while this node was partitioned. */
  const catchUp = async (): Promise<void> => {
    const isAlone = options.members().every(({ id }) => id === options.self)
    const includeSeeds = rounds++ % SEED_ROUND_INTERVAL === 0 || isAlone
    const absent = options.absent().flatMap(({ address }) => address ?? [])
    const addresses = [...absent, ...(includeSeeds ? options.seeds() : [])]
    const offset = addresses.length === 0 ? 0 : peersAsked % addresses.length
    const chosen = [...addresses.slice(offset), ...addresses.slice(0, offset)].slice(
      0,
      PEERS_PER_ROUND,
    )
    peersAsked += chosen.length
    const replies = await Promise.all(chosen.map((address) => options.fetchEpochs(address, signal)))
    const [latest] = replies.flatMap((reply) => reply ?? []).sort((a, b) => b.epoch - a.epoch)
    if (!latest || latest.epoch <= keyring().epoch) return
    addCandidates(latest.epochs)
    const maxDelayMs = Math.min(
      JITTER_MS_PER_MEMBER * (options.members().length - 1),
      MAX_JITTER_MS,
    )
    await pause((options.random ?? Math.random)() * maxDelayMs, signal)
    await serialize(async () => {
      await refresh()
      if (signal.aborted || keyring().epochs.includes(latest.epoch)) return
      await advance(latest.epoch, latest.epochs)
      log.info({ epoch: latest.epoch }, 'received a newer gossip key over the peer channel')
    })
    options.joinNow()
  }

  const converge = async (): Promise<void> => {
    const [target, newer] = [newestEpoch(), advertisedNewerEpochs()]
    const members = options.members().map(({ id }) => id)
    const absent = options.absent().map(({ name }) => name)
    const state = JSON.stringify([keyring(), newer, members, absent])
    const isRetryDue = keyring().epochs.length > 1 && performance.now() >= reconvergeAt
    if (target === 0 && newer.length === 0) return
    if (state === convergedState && !isRetryDue) return
    const isAnybodyAbsent = (): boolean => options.absent().length > 0
    const known = keyring().epochs
    await serialize(async () => {
      const retained = await convergeKeys(commands, { target, known, isAnybodyAbsent })
      convergedState = state
      reconvergeAt = performance.now() + RECONVERGE_MS
      await refresh()
      if (retained.length > 0 || known.length <= keyring().epochs.length) return
      const fields = { epoch: keyring().epoch, members: members.length }
      log.info(fields, 'all members have the new gossip key')
    })
  }

  /** One key, and nobody who may have another. */
  const isSettled = (): boolean =>
    keyring().epochs.length === 1 &&
    advertisedNewerEpochs().length + options.absent().length + options.seeds().length === 0

  const status = (): KeyringStatus => {
    const { epoch, epochs } = keyring()
    const kept_for = epochs.length > 1 ? options.absent().map(({ name }) => name) : []
    return { epoch, epochs: [...epochs], members: options.members().length, kept_for }
  }

  return {
    status,
    /** Keeps the keys up to date until the signal aborts. */
    run: async (): Promise<void> => {
      let lastError = ''
      while (!signal.aborted) {
        try {
          await serialize(refresh)
          await catchUp()
          const isCoordinator = isOldest(options.self, options.members(), options.isReachable)
          roundsAsOldest = isCoordinator ? roundsAsOldest + 1 : 0
          // Skip the first round: a node that has reached no other yet would consider itself the oldest.
          if (roundsAsOldest > 1 || isUnfinished) await converge()
          isUnfinished = false
          lastError = ''
        } catch (error) {
          const message = describeError(error)
          if (message !== lastError)
            log.warn({ error: message }, 'could not update the gossip keys, trying again')
          lastError = message
        }
        options.onOldKeysKept(describeRetainedKeys(status()))
        const isIdle = lastError === '' && isSettled()
        await wake.next(options.pollMs ?? 3_000, signal)
        if (isIdle && !isUnfinished) await options.untilChanged?.(signal)
      }
    },
    /**
     * Begins the next key epoch and resolves when every member uses its key. Rejects with the ClusterError
     * `conflict`, or `keys` if some members do not get it in time; `run` then finishes the rotation.
     */
    rotate: async (until: AbortSignal): Promise<KeyringStatus> => {
      await serialize(refresh)
      const { epoch: inUse, epochs } = keyring()
      if (epochs.length >= MAX_KEYRING_SIZE) throw keyringFullError(status())
      const last = newestEpoch()
      const epoch = last > inUse ? last : last + 1
      if (epoch > MAX_KEY_EPOCH) throw epochsExhaustedError()
      const deadline = performance.now() + (options.rotateMs ?? 20_000)
      for (;;) {
        try {
          await serialize(() => advance(epoch))
          break
        } catch (error) {
          // This node has to finish the rotation, because the oldest may be the one that lacks the key.
          isUnfinished = true
          if (until.aborted || performance.now() > deadline) throw error
          // Serf counts a member that has just died for a few more seconds.
          await pause(RETRY_MS, until)
        }
      }
      isUnfinished = false
      log.info({ epoch, members: options.members().length }, 'gossip key rotated')
      wake.now()
      return status()
    },
  }
}

export type KeyManager = ReturnType<typeof createKeyManager>

const epochsExhaustedError = (): ClusterError =>
  new ClusterError('conflict', `rotate the gossip key: epoch ${MAX_KEY_EPOCH} is the last one`, {
    steps: [{ text: 'start again from 0 with', command: 'serfnode keys replace-secret' }],
  })

const keyringFullError = ({ epochs, kept_for }: KeyringStatus): ClusterError =>
  new ClusterError(
    'conflict',
    `rotate the gossip key: there are ${epochs.length} keys already, kept for ${kept_for.join(', ') || 'missing members'}; start these members again, or remove them with: serf force-leave ID`,
  )

const describeRetainedKeys = ({ epoch, epochs, kept_for }: KeyringStatus): string | undefined => {
  const older = epochs.filter((held) => held < epoch)
  if (older.length === 0 || kept_for.length === 0) return undefined
  const names = kept_for.slice(0, 3).join(', ')
  const more = kept_for.length > 3 ? ` and ${kept_for.length - 3} more` : ''
  const subject =
    older.length === 1 ? `key of epoch ${older[0]} is` : `keys of ${older.length} epochs are`
  return `the older gossip ${subject} kept until these members are back or have left: ${names}${more}`
}

/**
 * Whether this node has run longer than every other node that it reaches. Only nodes that answer on
 * the peer channel count: any holder of the gossip key can advertise a false start time, and a node
 * whose agent hangs cannot finish a rotation.
 */
export const isOldest = (
  self: string,
  members: readonly KeyMember[],
  isReachable: (id: string) => boolean,
): boolean => {
  const [oldest] = members
    .flatMap(({ id, tags }) => {
      const started = tags['timestamp'] ?? ''
      const isEligible = FIELD_VALIDATORS.timestamp(started) && (id === self || isReachable(id))
      return isEligible ? [{ id, started: Number(started) }] : []
    })
    .sort((a, b) => a.started - b.started || (a.id < b.id ? -1 : 1))
  return oldest?.id === self
}
