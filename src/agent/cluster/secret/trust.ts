// Owns the secret of a running node: gives it to everything that derives a key from it, and wires
// up its replacement.

import type { NodeApi } from '../../../api/server/node-api.ts'
import type { LocalNodeState } from '../../../cluster/catalog/local-node-state.ts'
import { type NodeAdvertisement, STATE_TABLE } from '../../../cluster/catalog/tags.ts'
import { ClusterError } from '../../../cluster/cluster-error.ts'
import type { AcquiredSecret, SecretEngine } from '../../../cluster/secret/acquire-secret.ts'
import { rejoinWithToken } from '../../../cluster/secret/replace/catch-up.ts'
import type { SecretRequest } from '../../../cluster/secret/replace/messages.ts'
import { answerRequest, type SecretState } from '../../../cluster/secret/replace/secret-state.ts'
import {
  createSecretWatcher,
  LEFT_BEHIND_MESSAGE,
} from '../../../cluster/secret/replace/secret-watcher.ts'
import { clusterId } from '../../../cluster/secret/secret.ts'
import { saveSecret } from '../../../cluster/secret/secret-file.ts'
import { createSecretStore, type SecretStore } from '../../../cluster/secret/secret-store.ts'
import { createSerialQueue, deferred } from '../../../lib/async.ts'
import type { Advice } from '../../../lib/steps.ts'
import { monotonicNow, pause, untilAborted } from '../../../lib/time.ts'
import type { Settings } from '../../../spec/types.ts'
import type { NodeProxy } from '../../network/proxy.ts'
import type { NodeContext } from '../../wiring/node-context.ts'
import { createNodeKeys } from '../keys.ts'
import type { Membership } from '../membership.ts'
import type { NodePartition } from '../partition.ts'
import type { PeerChannel } from '../peer-channel.ts'
import type { SharedTables } from '../shared-tables.ts'
import { createSecretPeers } from './secret-peers.ts'
import { createSecretSwitch } from './secret-switch.ts'

type NodeTrustOptions = Pick<NodeContext, 'boot' | 'catalog' | 'log' | 'signal'> & {
  settings: Pick<Settings, 'host' | 'insecure'>
  isAgentRestart: boolean
  membership: Membership
  partition: NodePartition
  channel: PeerChannel
  proxy: Pick<NodeProxy, 'useSecret'>
  records: Pick<SharedTables, 'entries'>
  engineNodes: SecretEngine | undefined
  localNode: LocalNodeState
  republish(advertisement: NodeAdvertisement): Promise<void>
  onClockReset(): void
  /** Called with undefined when the problem with `topic` is resolved. */
  onProblem(topic: string, problem: string | Advice | undefined): void
}

export const createNodeTrust = (options: NodeTrustOptions) => {
  const { catalog, membership, partition, isAgentRestart, proxy, onClockReset } = options
  const { settings, boot, channel, localNode, onProblem, log, signal } = options
  const opened = deferred<AcquiredSecret['from']>()
  const serializeCommand = createSerialQueue()
  let store: SecretStore | undefined

  const requireStore = (): SecretStore => {
    if (store) return store
    throw settings.insecure
      ? new ClusterError('conflict', 'this cluster has no secret (SERFNODE_INSECURE=1)')
      : new ClusterError('keys', 'this node does not have the secret of its cluster yet', {
          retryable: true,
        })
  }
  const state = (): SecretState => requireStore().current()
  const hostId = (): string | undefined => localNode.advertisement().tables?.[STATE_TABLE]
  const onKeyEpoch = (keyEpoch: number) => options.republish(localNode.update({ keyEpoch }))

  const keys = createNodeKeys({
    boot,
    catalog,
    membership,
    partition,
    log,
    signal,
    getClient: channel.getClient,
    save: (secret, epochs) =>
      requireStore().update((current) => ({
        next: current.secret.equals(secret) ? { ...current, ...epochs } : current,
      })),
    onKeyEpoch,
    onOldKeysKept: (message) => onProblem('keys', message),
  })
  const secretSwitch = createSecretSwitch({
    isAgentRestart,
    membership,
    proxy,
    onClockReset,
    onProblem,
    log,
    signal,
    state,
    keys,
    onKeyEpoch,
  })

  const answerSecretRequest = async (request: SecretRequest) => {
    const entries = options.records.entries(STATE_TABLE)
    const roster = entries && (await import('./host-roster.ts')).readHostRoster(entries)
    const { reply } = await requireStore().update((current) =>
      answerRequest(current, request, {
        isSwitching: secretSwitch.isPending(),
        isStarting: settings.host && hostId() === undefined,
        host: hostId(),
        roster,
      }),
    )
    return reply
  }
  const peers = createSecretPeers({
    boot,
    catalog,
    partition,
    channel,
    log,
    signal,
    state,
    answer: answerSecretRequest,
  })
  const watcher = createSecretWatcher({
    store: requireStore,
    ask: peers.ask,
    neighbours: async () => (await options.engineNodes?.readNeighbourSecrets('all')) ?? [],
    onProblem: (problem) => onProblem('replaced secret', problem),
    log,
    signal,
  })

  const onChange = (next: SecretState, before: SecretState): void => {
    channel.useSecret(next)
    if (!next.secret.equals(before.secret)) secretSwitch.begin(before)
    watcher.wake()
  }
  const replace = async (exclude: readonly string[]) => {
    // Alone, it would be its own majority. With other members a refusal must not count: anyone can forge one.
    const isAlone = !peers.candidates()?.some(({ id }) => id !== boot.id)
    if (isAlone && watcher.isLeftBehind()) {
      throw new ClusterError('conflict', LEFT_BEHIND_MESSAGE)
    }
    const { replaceSecret } = await import('../../../cluster/secret/replace/replace-secret.ts')
    return replaceSecret({
      ...peers,
      self: boot.id,
      host: hostId(),
      exclude,
      state,
      now: monotonicNow,
      wait: (ms) => pause(ms, signal).then(() => signal.throwIfAborted()),
      random: Math.random,
    })
  }

  const onceOpened = (run: () => Promise<void>) => async (): Promise<void> => {
    await Promise.race([opened.promise, untilAborted(signal)])
    if (!signal.aborted) await run()
  }

  return {
    /** Provides the cluster secret, or undefined in insecure mode. Only the first call counts. */
    useSecret: async (acquired: AcquiredSecret | undefined): Promise<void> => {
      if (acquired && !store) {
        const save = (next: SecretState) => saveSecret({ ...next, cluster: boot.cluster })
        store = createSecretStore(acquired, { save, onChange, log })
      }
      channel.useSecret(store?.current())
      localNode.update({ keyEpoch: store?.current().epoch ?? 0 })
      await secretSwitch.open(store?.current())
      if (acquired) opened.resolve(acquired.from)
    },
    identifySecret: () => ({
      id: store && clusterId(store.current().secret),
      wasReplaced: Boolean(store?.current().retired?.length),
    }),
    onSerfLine: keys.onSerfLine,
    onRetired: watcher.onRetired,
    api: {
      keys: keys.status,
      rotate: keys.rotate,
      refused: keys.refused,
      answerSecretRequest,
      // Not tied to its request: a replacement that has begun is better finished than abandoned.
      replaceSecret: (exclude) => serializeCommand(() => replace(exclude)),
      rejoin: async (token) => {
        await rejoinWithToken(token, peers.addresses(), { store: requireStore(), ask: peers.ask })
        await secretSwitch.finished()
      },
    } satisfies NodeApi['trust'],
    /** Each runs until the signal aborts, and may be restarted after a failure. */
    components: {
      keys: keys.run,
      secret: onceOpened(secretSwitch.run),
      'replaced secret': onceOpened(watcher.run),
      'retired secrets': onceOpened(async () => {
        const from = await opened.promise
        if (from === 'token' || from === 'engine') await peers.learnRetired(requireStore())
        await untilAborted(signal)
      }),
    },
  }
}

export type NodeTrust = ReturnType<typeof createNodeTrust>
