// A clone stays a member, so that both machines can report it, and waits for the user's decision.

import { randomBytes } from 'node:crypto'
import * as v from 'valibot'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import { createSerialQueue } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { HostClock, ProblemReporter } from '../environment.ts'
import { followMembership, readMembership } from './membership.ts'
import type { HostIdentity, IdentityCluster } from './open-identity.ts'
import { CLONE_TAG, describeClone, findTwins, RANK_TAG } from './twins.ts'

type QuarantineOptions = {
  cluster: IdentityCluster
  identity: HostIdentity
  clock: HostClock
  /** Ends the host's traffic and stops its replicas. Their data stays. */
  stopContainers(): Promise<void>
  /** Deletes the records that describe the original's replicas. */
  removeInheritedFiles(): Promise<void>
  /** Starts the host's part of the node again. */
  reopen(): void
  onProblem: ProblemReporter
  log: Logger
  signal: AbortSignal
}

const DecisionSchema = v.object({ identity: v.picklist(['reset', 'takeover']) })
const RETRY_MS = 10_000

export const createQuarantine = (options: QuarantineOptions) => {
  const { cluster, clock, log, signal } = options
  const { boot } = cluster
  const { self: hostId, store, machine } = options.identity
  const self = { id: boot.id, addr: boot.serf_ip }
  const serialize = createSerialQueue()
  let isStopped = false

  const findOriginal = () => findTwins(self, hostId, readMembership(cluster))[0]
  const reason = (): string => describeClone(findOriginal()?.addr)

  /** The clone has the original's WireGuard key, which goes with the router. */
  const stopContainers = (): Promise<void> =>
    serialize(async () => {
      if (!isStopped) await options.stopContainers()
      isStopped = true
    })

  const reset = async (): Promise<void> => {
    await stopContainers()
    await options.removeInheritedFiles()
    const id = randomBytes(6).toString('hex')
    await store.change({ id, machine, standing: undefined, generation: undefined })
  }

  /** A generation from the clock is above the original's, which this machine cannot know. */
  const takeOver = async (): Promise<void> => {
    const original = findOriginal()
    if (original) {
      const message = `the host at ${original.addr} is still a member; switch it off first`
      throw new SchedulerError('conflict', message)
    }
    const generation = Math.max(Math.floor(clock.wall() / 1000), store.current().generation ?? 0)
    await store.change({ machine, standing: 'unconfirmed', generation })
  }

  return {
    reason,
    /** False once the user has decided. */
    isActive: (): boolean => store.current().standing === 'clone',
    /** Its id is not the host's, so that no command mistakes the one machine for the other. */
    placement: (): PlacementView => ({
      self: boot.id,
      excluded: reason(),
      clone: true,
      hosts: [
        {
          id: boot.id,
          name: boot.host ?? boot.name,
          member: boot.id,
          state: 'drained',
          labels: {},
          replicas: 0,
          fetching: [],
          warnings: [reason()],
        },
      ],
      replicas: [],
      notices: [],
    }),
    /** Applies the body of a request for the host `name`. Throws SchedulerError. */
    decide: async (name: string, update: unknown): Promise<void> => {
      if (name !== boot.id || !v.is(DecisionSchema, update))
        throw new SchedulerError('conflict', reason())
      await (update.identity === 'reset' ? reset() : takeOver())
      options.reopen()
    },
    /** Runs until the signal aborts. */
    run: async (): Promise<void> => {
      log.warn({}, reason())
      cluster.setTags({ [STATE_TABLE]: undefined, [RANK_TAG]: undefined, [CLONE_TAG]: hostId })
      const check = async (): Promise<void> => {
        options.onProblem('identity', reason())
        await stopContainers().catch((error: unknown) => {
          log.warn({ error: describeError(error) }, "could not stop the other host's containers")
        })
      }
      await followMembership(cluster, check, { signal, recheckMs: RETRY_MS })
      if (store.current().standing === 'clone') return
      cluster.setTags({ [CLONE_TAG]: undefined })
      options.onProblem('identity', undefined)
    },
  }
}

export type Quarantine = ReturnType<typeof createQuarantine>
