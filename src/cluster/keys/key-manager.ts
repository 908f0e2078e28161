import { createSerialQueue, createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { ClusterError } from '../membership/cluster-error.ts'
import type { PeerAddress } from '../rpc/peer-client.ts'
import { type KeyEpochs, MAX_KEY_EPOCH, MAX_KEYRING_SIZE, toKeyEpochs } from '../secret/secret.ts'
import { convergeKeys } from './converge-keys.ts'
import { isOldest } from './is-oldest.ts'
import { createKeyCommands, type KeySerf } from './key-commands.ts'
import { advertisedKeyEpoch, nearbyKeyEpochs } from './keyring.ts'
import { createKeyringTracker, type KeyringTrackerOptions } from './keyring-tracker.ts'

/** A node that this one does not see, and the address of its peer channel; plain Serf agents have none. */
export type AbsentNode = { name: string; place?: PeerAddress }

export type KeyManagerOptions = KeyringTrackerOptions & {
  self: string
  serf(): KeySerf
  /** Whether the peer channel of this member answers. */
  reaches(id: string): boolean
  /** Members that disappeared lately without leaving. */
  absent(): readonly AbsentNode[]
  /** Addresses of nodes that should be in the cluster and are not members here. */
  seeds(): readonly PeerAddress[]
  /** Asks a node for its key epochs over the peer channel; undefined when it cannot be asked. */
  ask(place: PeerAddress, signal: AbortSignal): Promise<KeyEpochs | undefined>
  /** The warning to show about older keys that are kept; undefined: none. */
  onKept(message: string | undefined): void
  joinNow(): void
  signal: AbortSignal
  pollMs?: number
  rotateMs?: number
  /** Gives [0, 1). */
  random?: () => number
}

/** The keys of a node as its API shows them; older ones are kept for the nodes in `kept_for`. */
export type KeyringStatus = { epoch: number; epochs: number[]; members: number; kept_for: string[] }

const ASKED_AT_ONCE = 3
const RETRY_MS = 1_000
/** While nothing changes, settling is repeated only this often, since it asks all members. */
const AGAIN_MS = 300_000
/** Nodes that learn of a new epoch together each wait a random time, longer in a larger cluster. */
const SPREAD_MS_EACH = 250
const SPREAD_MS = 30_000
/** Seeds may be out of date: a node that sees other members asks them only every so many rounds. */
const SEEDS_EVERY = 10

/**
 * Keeps the gossip keys of this node up to date: it reads the keys of its own serf and learns of later
 * epochs from nodes that are not members here. The oldest working node also moves all members to the
 * newest epoch, and removes older keys once no member is missing.
 */
export const createKeyManager = (options: KeyManagerOptions) => {
  const { secret, log, signal } = options
  const commands = createKeyCommands(options.serf, secret)
  const wake = createWaker()
  const { look, learn, keep, ring } = createKeyringTracker(options)
  const takeTurn = createSerialQueue()
  let asked = 0
  let rounds = 0
  let roundsAsOldest = 0
  let isUnfinished = false
  let settled = ''
  let againAt = 0

  const newest = (): number => Math.max(...ring().epochs)
  /**
   * Later epochs that members advertise. Any holder of the gossip key can advertise any epoch, so this
   * is only a reason to ask the members which keys they hold.
   */
  const told = (): number[] => {
    const likely = new Set(nearbyKeyEpochs(ring().epochs).filter((epoch) => epoch > newest()))
    const epochs = options.members().flatMap(({ tags }) => advertisedKeyEpoch(tags) ?? [])
    return [...new Set(epochs)].filter((epoch) => likely.has(epoch))
  }

  const advance = async (epoch: number, others: readonly number[] = []): Promise<void> => {
    for (const one of new Set([...others, epoch])) await commands.install(one)
    // Saved before it is used: a node that dies in between must find its cluster again.
    await keep(toKeyEpochs(ring().epoch, [...ring().epochs, ...others, epoch]))
    await commands.use(epoch)
    await look()
  }

  /** Takes over a later epoch that the rest of the cluster began while this node was cut off from it. */
  const catchUp = async (): Promise<void> => {
    const isAlone = options.members().every(({ id }) => id === options.self)
    const asksSeeds = rounds++ % SEEDS_EVERY === 0 || isAlone
    const absent = options.absent().flatMap(({ place }) => place ?? [])
    const places = [...absent, ...(asksSeeds ? options.seeds() : [])]
    const turn = places.length === 0 ? 0 : asked % places.length
    const chosen = [...places.slice(turn), ...places.slice(0, turn)].slice(0, ASKED_AT_ONCE)
    asked += chosen.length
    const told = await Promise.all(chosen.map((place) => options.ask(place, signal)))
    const [latest] = told.flatMap((each) => each ?? []).sort((a, b) => b.epoch - a.epoch)
    if (!latest || latest.epoch <= ring().epoch) return
    learn(latest.epochs)
    const most = Math.min(SPREAD_MS_EACH * (options.members().length - 1), SPREAD_MS)
    await pause((options.random ?? Math.random)() * most, signal)
    await takeTurn(async () => {
      await look()
      if (signal.aborted || ring().epochs.includes(latest.epoch)) return
      await advance(latest.epoch, latest.epochs)
      const facts = { epoch: latest.epoch }
      log.info(facts, 'received a newer gossip key over the peer channel')
    })
    options.joinNow()
  }

  const settle = async (): Promise<void> => {
    const [target, later] = [newest(), told()]
    const members = options.members().map(({ id }) => id)
    const absent = options.absent().map(({ name }) => name)
    const state = JSON.stringify([ring(), later, members, absent])
    const isOpen = ring().epochs.length > 1 && performance.now() >= againAt
    if (target === 0 && later.length === 0) return
    if (state === settled && !isOpen) return
    const isAnybodyAbsent = (): boolean => options.absent().length > 0
    const known = ring().epochs
    await takeTurn(async () => {
      const kept = await convergeKeys(commands, { target, known, isAnybodyAbsent })
      settled = state
      againAt = performance.now() + AGAIN_MS
      await look()
      if (kept.length > 0 || known.length <= ring().epochs.length) return
      const facts = { epoch: ring().epoch, members: members.length }
      log.info(facts, 'all members have the new gossip key')
    })
  }

  const shown = (): KeyringStatus => {
    const { epoch, epochs } = ring()
    const kept_for = epochs.length > 1 ? options.absent().map(({ name }) => name) : []
    return { epoch, epochs: [...epochs], members: options.members().length, kept_for }
  }

  return {
    shown,
    /** Follows the keys until the signal aborts. */
    run: async (): Promise<void> => {
      let said = ''
      while (!signal.aborted) {
        try {
          await takeTurn(look)
          await catchUp()
          const isIt = isOldest(options.self, options.members(), options.reaches)
          roundsAsOldest = isIt ? roundsAsOldest + 1 : 0
          // A node that has just started has reached no other yet, and would take itself for the oldest.
          if (roundsAsOldest > 1 || isUnfinished) await settle()
          isUnfinished = false
          said = ''
        } catch (error) {
          const text = describeError(error)
          if (text !== said)
            log.warn({ error: text }, 'could not update the gossip keys, trying again')
          said = text
        }
        options.onKept(keptMessage(shown()))
        await wake.next(options.pollMs ?? 3_000, signal)
      }
    },
    /**
     * Begins the next epoch and resolves when every member uses its key. Rejects with ClusterError
     * `conflict`, or `keys` when some members do not have it in time; `run` then finishes the job.
     */
    rotate: async (until: AbortSignal): Promise<KeyringStatus> => {
      await takeTurn(look)
      const { epoch: inUse, epochs } = ring()
      if (epochs.length >= MAX_KEYRING_SIZE) throw tooMany(shown())
      const last = newest()
      const epoch = last > inUse ? last : last + 1
      if (epoch > MAX_KEY_EPOCH) throw new ClusterError('conflict', NO_MORE)
      const end = performance.now() + (options.rotateMs ?? 20_000)
      for (;;) {
        try {
          await takeTurn(() => advance(epoch))
          break
        } catch (error) {
          // This node finishes it, since the oldest one may be the one that does not have the key.
          isUnfinished = true
          if (until.aborted || performance.now() > end) throw error
          // Serf still counts a member that has just died for some seconds.
          await pause(RETRY_MS, until)
        }
      }
      isUnfinished = false
      log.info({ epoch, members: options.members().length }, 'gossip key rotated')
      wake.now()
      return shown()
    },
  }
}

export type KeyManager = ReturnType<typeof createKeyManager>

const NO_MORE = `rotate the gossip key: epoch ${MAX_KEY_EPOCH} is the last one; start a new cluster, with a new secret`

const tooMany = ({ epochs, kept_for }: KeyringStatus): ClusterError =>
  new ClusterError(
    'conflict',
    `rotate the gossip key: there are ${epochs.length} keys already, kept for ${kept_for.join(', ') || 'missing members'}; start these members again, or remove them with: serf force-leave ID`,
  )

const keptMessage = ({ epoch, epochs, kept_for }: KeyringStatus): string | undefined => {
  const older = epochs.filter((one) => one < epoch)
  if (older.length === 0 || kept_for.length === 0) return undefined
  const names = kept_for.slice(0, 3).join(', ')
  const more = kept_for.length > 3 ? ` and ${kept_for.length - 3} more` : ''
  const what =
    older.length === 1 ? `key of epoch ${older[0]} is` : `keys of ${older.length} epochs are`
  return `the older gossip ${what} kept until these members are back or have left: ${names}${more}`
}
