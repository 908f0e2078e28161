import type { NodeApi } from '../../api/server/node-api.ts'
import type { Catalog, Member } from '../../cluster/catalog/catalog.ts'
import { createRefusalTracker } from '../../cluster/diagnostics/refusals.ts'
import { listAbsentNodes, listFallbackPeers } from '../../cluster/keys/absent-nodes.ts'
import { fetchKeyEpochs } from '../../cluster/keys/fetch-epochs.ts'
import type { KeySerf } from '../../cluster/keys/key-commands.ts'
import { createKeyManager, type KeyManager } from '../../cluster/keys/key-manager.ts'
import { ClusterError } from '../../cluster/membership/cluster-error.ts'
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

export type NodeKeysOptions = {
  boot: Pick<BootRecord, 'id' | 'cluster'>
  catalog: Pick<Catalog, 'snapshot'>
  membership: Pick<Membership, 'session' | 'seeds' | 'useKeys' | 'joinNow'>
  split: Pick<NodePartition, 'known' | 'probes'>
  dial(): PeerClient | undefined
  /** Tells others the epoch of the key that is in use. */
  onEpoch(epoch: number): Promise<void>
  /** Why older keys are kept; undefined when none are. */
  onKept(message: string | undefined): void
  log: Logger
  signal: AbortSignal
}

const IN_THE_CLEAR = 'gossip is not encrypted (SERFNODE_INSECURE=1), so there is no key'
const NOT_YET = 'this node does not have the secret of its cluster yet'

/** The gossip keys of this node, and what Serf logs about senders that have none of them. */
export const createNodeKeys = (options: NodeKeysOptions) => {
  const { boot, catalog, membership, log, signal } = options
  const refusals = createRefusalTracker(() => performance.now())
  const acquired = deferred<ClusterSecret | undefined>()
  let keys: KeyManager | undefined
  let none = new ClusterError('keys', NOT_YET, { retryable: true })
  const known = (): KeyManager => {
    if (keys) return keys
    throw none
  }

  const alive = (): Member[] =>
    catalog.snapshot().members.filter(({ status }) => status === 'alive')
  const away = () => ({
    known: options.split.known(),
    placeOf: findPeerAddress,
    now: monotonicNow(),
  })
  const useEpochs = async ({ secret }: ClusterSecret, epochs: KeyEpochs): Promise<void> => {
    // Each is tried even when another fails: a full disk must not keep a node from following its cluster.
    const done = await Promise.allSettled([
      saveSecret({ cluster: boot.cluster, secret, ...epochs }),
      membership.useKeys(gossipKeys({ secret, ...epochs })),
      options.onEpoch(epochs.epoch),
    ])
    // All members change their tag at once, which leaves no room for events in gossip's packets. A join
    // exchanges the whole state, and brings what was lost.
    membership.joinNow()
    for (const one of done) if (one.status === 'rejected') throw one.reason
  }

  return {
    /** The cluster's secret, or that there is none; only the first call counts. */
    useSecret: acquired.resolve,
    /** A line of Serf's log. */
    onSerfLine: (line: SerfLogLine): void => {
      const said = refusals.line(line)
      if (said) log.warn({ from: said.from }, said.message)
    },
    keys: () => known().shown(),
    rotate: (until: AbortSignal) => known().rotate(until),
    refused: refusals.counts,
    /** Runs until the signal aborts. */
    run: async (): Promise<void> => {
      const secret = await Promise.race([acquired.promise, untilAborted(signal)])
      if (signal.aborted) return
      if (!secret) {
        none = new ClusterError('conflict', IN_THE_CLEAR)
        return untilAborted(signal)
      }
      keys ??= createKeyManager({
        self: boot.id,
        secret: secret.secret,
        epochs: { epoch: secret.epoch, epochs: secret.epochs },
        serf: () => keySerf(membership.session.apart),
        reaches: (id) => options.split.probes.of(id).channel === 'ok',
        readKeys: async () => parseKeyring(await readFileIfExists(SERF_KEYRING_FILE)),
        members: alive,
        absent: () => listAbsentNodes(away()),
        seeds: () => listFallbackPeers(away(), { alive: alive(), seeds: membership.seeds() }),
        ask: (place, until) => fetchKeyEpochs(options.dial(), place, { log, signal: until }),
        onEpochs: (epochs) => useEpochs(secret, epochs),
        onKept: options.onKept,
        joinNow: membership.joinNow,
        log,
        signal,
      })
      await keys.run()
    },
  } satisfies NodeApi['trust'] & Record<string, unknown>
}

export type NodeKeys = ReturnType<typeof createNodeKeys>

/** On a connection of its own: a key command would wait for joins, which take long with a dead host. */
const keySerf = (apart: SerfSession['apart']): KeySerf => ({
  listKeys: () => apart((serf) => serf.listKeys()),
  installKey: (key) => apart((serf) => serf.installKey(key)),
  useKey: (key) => apart((serf) => serf.useKey(key)),
  removeKey: (key) => apart((serf) => serf.removeKey(key)),
})
