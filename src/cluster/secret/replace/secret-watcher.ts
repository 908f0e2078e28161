// Notices that the cluster has a newer secret than this node, and gets it or says how to. It sends
// nothing unless a replacement is unfinished, or a member has refused this node's key.

import { createWaker } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { type Advice, formatAdvice } from '../../../lib/steps.ts'
import { monotonicNow } from '../../../lib/time.ts'
import type { PeerAddress } from '../../rpc/peer-client.ts'
import type { SecretStore } from '../secret-store.ts'
import { adoptSecret, type CatchUpOptions, checkPendingSecret, findSuccessor } from './catch-up.ts'
import type { SecretState } from './secret-state.ts'

type SecretWatcherOptions = Pick<CatchUpOptions, 'ask'> & {
  store(): SecretStore
  /** The secrets of the other nodes on the engine. */
  neighbours(): Promise<readonly SecretState[]>
  /** Called with undefined when the problem is resolved. */
  onProblem(problem: Advice | undefined): void
  log: Logger
  signal: AbortSignal
}

export const LEFT_BEHIND_MESSAGE = formatAdvice({
  text: 'the secret of the cluster was replaced without this node, which is cut off',
  steps: [
    {
      text: 'to come back, print the new token on a member with',
      command: 'serfnode token > FILE',
      is_local: true,
    },
    { text: 'then run here', command: 'serfnode keys rejoin < FILE', is_local: true },
  ],
})
const LEFT_BEHIND: Advice = { text: LEFT_BEHIND_MESSAGE }
const INTERRUPTED: Advice = {
  text: 'a replacement of the secret was interrupted',
  steps: [{ text: 'to finish it', command: 'serfnode keys replace-secret' }],
}

/** Faster than Serf and the scheduler give up on members that have switched. */
const POLL_MS = 1_000
const INTERRUPTED_AFTER_MS = 60_000
const SLOW_POLL_MS = 10_000
/** Each read starts a process in every node of the engine. */
const NEIGHBOUR_INTERVAL_MS = 30_000
/** A refusal is not authenticated, so it counts only while it is repeated. */
const REFUSAL_TTL_MS = 120_000
const IDLE_MS = 24 * 3_600_000

export const createSecretWatcher = (options: SecretWatcherOptions) => {
  const { store, ask, log, signal } = options
  const wake = createWaker()
  let refusal: { address: PeerAddress; secret: Buffer; at: number } | undefined
  let acceptedAt: number | undefined
  let neighboursDueAt = Number.NEGATIVE_INFINITY
  let reported: Advice | undefined

  const currentRefusal = () =>
    refusal?.secret.equals(store().current().secret) && monotonicNow() - refusal.at < REFUSAL_TTL_MS
      ? refusal
      : undefined

  const adoptFromNeighbour = async (): Promise<void> => {
    neighboursDueAt = monotonicNow() + NEIGHBOUR_INTERVAL_MS
    const successor = findSuccessor(store().current().secret, await options.neighbours())
    if (successor) await store().update((state) => ({ next: adoptSecret(state, successor) }))
  }

  const catchUp = async (): Promise<void> => {
    await checkPendingSecret(currentRefusal()?.address, {
      store: store(),
      ask,
      random: Math.random,
    })
    if (currentRefusal() && monotonicNow() >= neighboursDueAt) await adoptFromNeighbour()
  }

  /** `tried` is the refusal from before the last attempt to catch up. */
  const findProblem = (tried: typeof refusal): Advice | undefined => {
    acceptedAt = store().current().accepted && (acceptedAt ?? monotonicNow())
    if (tried && currentRefusal()) return LEFT_BEHIND
    const isInterrupted =
      acceptedAt !== undefined && monotonicNow() - acceptedAt > INTERRUPTED_AFTER_MS
    return isInterrupted ? INTERRUPTED : undefined
  }

  return {
    wake: wake.now,
    isLeftBehind: (): boolean => reported === LEFT_BEHIND,
    /** Call it when the node at `address` says that this node's secret was replaced. */
    onRetired: (address: PeerAddress): void => {
      const isNews = currentRefusal() === undefined
      refusal = { address, secret: store().current().secret, at: monotonicNow() }
      if (isNews) wake.now()
    },
    /** Runs until the signal aborts. */
    run: async (): Promise<void> => {
      while (!signal.aborted) {
        const tried = currentRefusal()
        await catchUp().catch((error: unknown) =>
          log.warn({ error: describeError(error) }, 'could not look for a newer secret'),
        )
        const problem = findProblem(tried)
        if (problem !== reported) options.onProblem(problem)
        if (problem !== reported && problem) log.warn({}, formatAdvice(problem))
        reported = problem
        await wake.next(
          problem ? SLOW_POLL_MS : acceptedAt === undefined ? IDLE_MS : POLL_MS,
          signal,
        )
      }
    },
  }
}
