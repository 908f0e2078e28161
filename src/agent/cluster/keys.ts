import type { NodeApi } from '../../api/server/node-api.ts'
import type { Catalog, Member } from '../../cluster/catalog/catalog.ts'
import { ClusterError } from '../../cluster/cluster-error.ts'
import { createRefusalTracker } from '../../cluster/diagnostics/refusals.ts'
import { listAbsentNodes, listFallbackPeers } from '../../cluster/keys/absent-nodes.ts'
import { fetchKeyEpochs } from '../../cluster/keys/fetch-epochs.ts'
import type { KeySerf } from '../../cluster/keys/key-commands.ts'
import { createKeyManager, type KeyManager } from '../../cluster/keys/key-manager.ts'
import { parseKeyring } from '../../cluster/membership/serf-config.ts'
import { findPeerAddress } from '../../cluster/rpc/peer-address.ts'
import type { PeerClient } from '../../cluster/rpc/peer-client.ts'
import { type ClusterSecret, gossipKeys, type KeyEpochs } from '../../cluster/secret/secret.ts'
import { saveSecret } from '../../cluster/secret/secret-file.ts'
import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { deferred } from '../../lib/async.ts'
import { readFileIfExists } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { monotonicNow, untilAborted } from '../../lib/time.ts'
import type { BootRecord } from '../node/boot.ts'
import { SERF_KEYRING_FILE } from '../node/paths.ts'
import type { SerfSession } from '../serf/serf-session.ts'
import type { Membership } from './membership.ts'
import type { NodePartition } from './partition.ts'

type NodeKeysOptions = {
  boot: Pick<BootRecord, 'id' | 'cluster'>
  catalog: Pick<Catalog, 'snapshot'>
  membership: Pick<Membership, 'session' | 'seeds' | 'useKeys' | 'joinNow'>
  partition: Pick<NodePartition, 'known' | 'probes'>
  getClient(): PeerClient | undefined
  /** Advertises the key epoch of the primary key. */
  onKeyEpoch(epoch: number): Promise<void>
  /** Called with a warning while old keys are kept for absent members, else with undefined. */
  onOldKeysKept(message: string | undefined): void
  log: Logger
  signal: AbortSignal
}

const INSECURE_MESSAGE = 'gossip is not encrypted (SERFNODE_INSECURE=1), so there is no key'
const NO_SECRET_MESSAGE = 'this node does not have the secret of its cluster yet'

/** Wires up key rotation, and reports senders that Serf refuses for lack of a valid key. */
export const createNodeKeys = (options: NodeKeysOptions) => {
  const { boot, catalog, membership, log, signal } = options
  const refusals = createRefusalTracker(() => performance.now())
  const acquired = deferred<ClusterSecret | undefined>()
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
  const applyKeyEpochs = async ({ secret }: ClusterSecret, epochs: KeyEpochs): Promise<void> => {
    // Try every step even if one fails: a full disk must not stop the node from following its cluster.
    const results = await Promise.allSettled([
      saveSecret({ cluster: boot.cluster, secret, ...epochs }),
      membership.useKeys(gossipKeys({ secret, ...epochs })),
      options.onKeyEpoch(epochs.epoch),
    ])
    // All members change their tag at once, which crowds events out of the gossip packets. A join
    // exchanges the full state and so recovers them.
    membership.joinNow()
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  return {
    /** Provides the cluster secret, or undefined in insecure mode. Only the first call counts. */
    useSecret: acquired.resolve,
    onSerfLine: (line: SerfLogLine): void => {
      const refusal = refusals.onSerfLine(line)
      if (refusal) log.warn({ from: refusal.from }, refusal.message)
    },
    keys: () => requireManager().status(),
    rotate: (until: AbortSignal) => requireManager().rotate(until),
    refused: refusals.counts,
    /** Runs until the signal aborts. */
    run: async (): Promise<void> => {
      const secret = await Promise.race([acquired.promise, untilAborted(signal)])
      if (signal.aborted) return
      if (!secret) {
        unavailableError = new ClusterError('conflict', INSECURE_MESSAGE)
        return untilAborted(signal)
      }
      manager ??= createKeyManager({
        self: boot.id,
        secret: secret.secret,
        epochs: { epoch: secret.epoch, epochs: secret.epochs },
        serf: () => toKeySerf(membership.session.withConnection),
        isReachable: (id) => options.partition.probes.of(id).channel === 'ok',
        readKeys: async () => parseKeyring(await readFileIfExists(SERF_KEYRING_FILE)),
        members: alive,
        absent: () => listAbsentNodes(absenceInput()),
        seeds: () =>
          listFallbackPeers(absenceInput(), { alive: alive(), seeds: membership.seeds() }),
        fetchEpochs: (address, until) =>
          fetchKeyEpochs(options.getClient(), address, { log, signal: until }),
        onKeyEpochs: (epochs) => applyKeyEpochs(secret, epochs),
        onOldKeysKept: options.onOldKeysKept,
        joinNow: membership.joinNow,
        log,
        signal,
      })
      await manager.run()
    },
  } satisfies NodeApi['trust'] & Record<string, unknown>
}

export type NodeKeys = ReturnType<typeof createNodeKeys>

/** Uses dedicated connections, so that key commands do not wait for slow joins of a dead host. */
const toKeySerf = (withConnection: SerfSession['withConnection']): KeySerf => ({
  listKeys: () => withConnection((serf) => serf.listKeys()),
  installKey: (key) => withConnection((serf) => serf.installKey(key)),
  useKey: (key) => withConnection((serf) => serf.useKey(key)),
  removeKey: (key) => withConnection((serf) => serf.removeKey(key)),
})
