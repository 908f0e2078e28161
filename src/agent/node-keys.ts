import type { Catalog, Member } from '../catalog/catalog.ts'
import { ClusterError } from '../cluster/cluster-error.ts'
import { fetchKeyEpochs } from '../cluster/keys/ask-epochs.ts'
import { listAbsentNodes, listFallbackPeers } from '../cluster/keys/away.ts'
import type { KeySerf } from '../cluster/keys/key-commands.ts'
import { createKeyManager, type KeyManager } from '../cluster/keys/keys.ts'
import { createRefusalTracker } from '../cluster/refusals.ts'
import { type ClusterSecret, gossipKeys, type KeyEpochs } from '../cluster/secret.ts'
import { parseKeyring } from '../cluster/serf-config.ts'
import { saveSecret } from '../cluster/state.ts'
import { deferred } from '../lib/deferred.ts'
import { readFileIfExists } from '../lib/files.ts'
import type { Logger } from '../lib/log.ts'
import { monotonicNow, untilAborted } from '../lib/wait.ts'
import type { PeerClient } from '../peer/dial.ts'
import { findPeerAddress } from '../peer/place.ts'
import type { SerfLogLine } from '../serf/log-line.ts'
import type { NodeApi } from '../surfaces/http/node-api.ts'
import type { BootRecord } from './boot.ts'
import type { Membership } from './membership.ts'
import type { NodePartition } from './node-split.ts'
import { SERF_KEYRING_FILE } from './paths.ts'
import type { SerfSession } from './serf-session.ts'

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
