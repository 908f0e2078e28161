// Brings Serf and the proxy to the node's current secret. Serf is restarted for that: its own key
// commands would send the new gossip key under the old one.

import { identifyKeyEpochs } from '../../../cluster/keys/keyring.ts'
import { pendingSecret, type SecretState } from '../../../cluster/secret/replace/secret-state.ts'
import { clusterId, gossipKeys } from '../../../cluster/secret/secret.ts'
import { createWaker, deferred } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { untilAborted } from '../../../lib/time.ts'
import type { NodeProxy } from '../../network/proxy.ts'
import { readSerfKeys } from '../../serf/serf-service.ts'
import type { NodeKeys } from '../keys.ts'
import type { Membership } from '../membership.ts'

type SecretSwitchOptions = {
  isAgentRestart: boolean
  state(): SecretState
  membership: Pick<Membership, 'restartSerf'>
  proxy: Pick<NodeProxy, 'useSecret'>
  keys: Pick<NodeKeys, 'useSecret' | 'suspend'>
  onKeyEpoch(epoch: number): Promise<void>
  /** All members restart Serf, so its clock begins again. */
  onClockReset(): void
  onProblem(topic: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

const RETRY_MS = 1_000
const IDLE_MS = 24 * 3_600_000

export const createSecretSwitch = (options: SecretSwitchOptions) => {
  const { state, membership, proxy, keys, onProblem, log, signal } = options
  const wake = createWaker()
  /** `companions` are the gossip addresses of the members that switch at the same time. */
  let pending: { companions: readonly string[] } | undefined
  let finished = deferred()

  const request = (companions: readonly string[]): void => {
    keys.suspend()
    pending = { companions }
    wake.now()
  }

  const carryOut = async (task: NonNullable<typeof pending>): Promise<void> => {
    const target = state()
    // Not awaited: the tag matters only to the Serf that is about to start.
    void options.onKeyEpoch(target.epoch)
    await proxy.useSecret(target.secret)
    options.onClockReset()
    await membership.restartSerf(gossipKeys(target), task.companions)
    if (pending !== task) return
    pending = undefined
    keys.useSecret(target)
    log.info({ id: clusterId(target.secret) }, 'this node uses the new secret of its cluster')
    finished.resolve()
    finished = deferred()
  }

  /** The previous agent may have died between saving the secret and restarting Serf. */
  const isSerfBehind = async ({ secret, epochs, retired }: SecretState): Promise<boolean> => {
    const running = options.isAgentRestart && retired ? await readSerfKeys() : undefined
    return running !== undefined && identifyKeyEpochs(secret, running, epochs) === undefined
  }

  return {
    /** Starts with the node's first secret, or with none in insecure mode. */
    open: async (first: SecretState | undefined): Promise<void> => {
      await proxy.useSecret(first?.secret)
      if (first && (await isSerfBehind(first))) request([])
      else if (!pending) keys.useSecret(first)
    },
    /** Call it as soon as the secret of `before` is no longer the current one. */
    begin: (before: SecretState): void => {
      const isPlanned = pendingSecret(before)?.equals(state().secret)
      request((isPlanned && before.accepted?.members.map(({ address }) => address)) || [])
    },
    isPending: (): boolean => pending !== undefined,
    finished: async (): Promise<void> => {
      if (pending) await Promise.race([finished.promise, untilAborted(signal)])
    },
    run: async (): Promise<void> => {
      while (!signal.aborted) {
        const error = pending && (await carryOut(pending).catch(describeError))
        onProblem('new secret', error ? `cannot switch to the new secret: ${error}` : undefined)
        await wake.next(pending ? RETRY_MS : IDLE_MS, signal)
      }
    },
  }
}
