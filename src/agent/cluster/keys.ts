import type { Catalog, Member } from '../../cluster/catalog/catalog.ts'
import { ClusterError } from '../../cluster/cluster-error.ts'
import { createRefusalTracker } from '../../cluster/diagnostics/refusals.ts'
import { listAbsentNodes, listFallbackPeers } from '../../cluster/keys/absent-nodes.ts'
import { fetchKeyEpochs } from '../../cluster/keys/fetch-epochs.ts'
import type { KeySerf } from '../../cluster/keys/key-commands.ts'
import { createKeyManager, type KeyManager } from '../../cluster/keys/key-manager.ts'
import { findPeerAddress } from '../../cluster/rpc/peer-address.ts'
import type { PeerClient } from '../../cluster/rpc/peer-client.ts'
import { type ClusterSecret, gossipKeys, type KeyEpochs } from '../../cluster/secret/secret.ts'
import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { createWaker, runOnEachChange } from '../../lib/async.ts'
import { createFileChangeGuard } from '../../lib/file-change-guard.ts'
import type { Logger } from '../../lib/log.ts'
import { monotonicNow, RESYNC_MS } from '../../lib/time.ts'
import type { BootRecord } from '../node/boot.ts'
import { SERF_KEYRING_FILE } from '../node/paths.ts'
import { readSerfKeys } from '../serf/serf-service.ts'
import type { SerfSession } from '../serf/serf-session.ts'
import type { Membership } from './membership.ts'
import type { NodePartition } from './partition.ts'

type NodeKeysOptions = {
  boot: Pick<BootRecord, 'id'>
  catalog: Pick<Catalog, 'snapshot' | 'changes'>
  membership: Pick<Membership, 'session' | 'seeds' | 'useKeys' | 'joinNow'>
  partition: Pick<NodePartition, 'known' | 'probes'>
  getClient(): PeerClient | undefined
  /** Saves the key epochs, unless `secret` has been replaced. */
  save(secret: Buffer, epochs: KeyEpochs): Promise<unknown>
  /** Advertises the key epoch of the primary key. */
  onKeyEpoch(epoch: number): Promise<void>
  /** Called with a warning while old keys are kept for absent members, else with undefined. */
  onOldKeysKept(message: string | undefined): void
  log: Logger
  signal: AbortSignal
}

const INSECURE_MESSAGE = 'gossip is not encrypted (SERFNODE_INSECURE=1), so there is no key'
const NO_SECRET_MESSAGE = 'this node does not have the secret of its cluster yet'
const SWITCHING_MESSAGE = 'this node is switching to a new secret'
const IDLE_MS = 24 * 3_600_000

/** Wires up key rotation, and reports senders that Serf refuses for lack of a valid key. */
export const createNodeKeys = (options: NodeKeysOptions) => {
  const { boot, catalog, membership, log, signal } = options
  const refusals = createRefusalTracker(() => performance.now())
  const wake = createWaker()
  let suspended = new AbortController()
  let manager: KeyManager | undefined
  let unavailableError = new ClusterError('keys', NO_SECRET_MESSAGE, { retryable: true })
  const requireManager = (): KeyManager => {
    if (manager) return manager
    throw unavailableError
  }

  const alive = (): Member[] =>
    catalog.snapshot().members.filter(({ status }) => status === 'alive')
  const absenceInput = () => ({
    known: options.partition.known(),
    findAddress: findPeerAddress,
    now: monotonicNow(),
  })
  const applyKeyEpochs = async (secret: Buffer, epochs: KeyEpochs): Promise<void> => {
    // Try every step even if one fails: a full disk must not stop the node from following its cluster.
    const results = await Promise.allSettled([
      options.save(secret, epochs),
      membership.useKeys(gossipKeys({ secret, ...epochs })),
      options.onKeyEpoch(epochs.epoch),
    ])
    // All members change their tag at once, which crowds events out of the gossip packets. A join
    // exchanges the full state and so recovers them.
    membership.joinNow()
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  const changed = createWaker()
  const keyringFile = createFileChangeGuard([SERF_KEYRING_FILE])
  const readKeys = async (): Promise<readonly string[] | undefined> => {
    let keys: readonly string[] | undefined
    const read = async (): Promise<boolean> => {
      keys = await readSerfKeys()
      return keys !== undefined
    }
    await keyringFile.runIfChanged(read, { isNew: true })
    return keys
  }

  const createManager = ({ secret, epoch, epochs }: ClusterSecret, until: AbortSignal) =>
    createKeyManager({
      self: boot.id,
      secret,
      epochs: { epoch, epochs },
      serf: () => toKeySerf(membership.session.withConnection, until),
      isReachable: (id) => options.partition.probes.of(id).channel === 'ok',
      readKeys: async () => (until.aborted ? undefined : readKeys()),
      untilChanged: async () => {
        if (keyringFile.watch(changed.now)) await changed.next(RESYNC_MS, until)
      },
      members: alive,
      absent: () => listAbsentNodes(absenceInput()),
      seeds: () => listFallbackPeers(absenceInput(), { alive: alive(), seeds: membership.seeds() }),
      fetchEpochs: (address) =>
        fetchKeyEpochs(options.getClient(), address, { log, signal: until }),
      onKeyEpochs: async (next) => (until.aborted ? undefined : applyKeyEpochs(secret, next)),
      onOldKeysKept: options.onOldKeysKept,
      joinNow: membership.joinNow,
      log,
      signal: until,
    })

  return {
    /** Provides the secret whose keys Serf has, or undefined in insecure mode. */
    useSecret: (secret: ClusterSecret | undefined): void => {
      if (!secret) unavailableError = new ClusterError('conflict', INSECURE_MESSAGE)
      if (!secret || manager) return
      suspended = new AbortController()
      manager = createManager(secret, AbortSignal.any([signal, suspended.signal]))
      wake.now()
    },
    /** Until the next `useSecret`, no key goes to Serf: it would travel under another secret's key. */
    suspend: (): void => {
      suspended.abort()
      manager = undefined
      unavailableError = new ClusterError('keys', SWITCHING_MESSAGE, { retryable: true })
    },
    onSerfLine: (line: SerfLogLine): void => {
      const refusal = refusals.onSerfLine(line)
      if (refusal) log.warn({ from: refusal.from }, refusal.message)
    },
    status: () => requireManager().status(),
    rotate: (until: AbortSignal) => {
      changed.now()
      return requireManager().rotate(until).finally(changed.now)
    },
    refused: refusals.counts,
    /** Runs until the signal aborts. */
    run: async (): Promise<void> => {
      const following = runOnEachChange(catalog.changes(signal), changed.now)
      while (!signal.aborted) await (manager ? manager.run() : wake.next(IDLE_MS, signal))
      await following
    },
  }
}

export type NodeKeys = ReturnType<typeof createNodeKeys>

/** Uses dedicated connections, so that key commands do not wait for slow joins of a dead host. */
const toKeySerf = (connect: SerfSession['withConnection'], until: AbortSignal): KeySerf => {
  // Checked once connected, because by then Serf may have restarted with the keys of a new secret.
  const withConnection: typeof connect = (action) =>
    connect((serf) => {
      until.throwIfAborted()
      return action(serf)
    })
  return {
    listKeys: () => withConnection((serf) => serf.listKeys()),
    installKey: (key) => withConnection((serf) => serf.installKey(key)),
    useKey: (key) => withConnection((serf) => serf.useKey(key)),
    removeKey: (key) => withConnection((serf) => serf.removeKey(key)),
  }
}
