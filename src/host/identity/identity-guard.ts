// Runs beside the scheduler, and watches for other machines with this host's identity.

import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import { runTogether } from '../../lib/async.ts'
import type { HostFacts } from '../../scheduler/state.ts'
import type { ProblemReporter } from '../environment.ts'
import { followMembership, readMembership } from './membership.ts'
import type { HostIdentity, IdentityCluster } from './open-identity.ts'
import { nextStanding, rankOf, rankTags } from './standing.ts'
import { type Contender, describeTwins, findSuperior, type Membership, RANK_TAG } from './twins.ts'

type IdentityGuardOptions = {
  cluster: IdentityCluster
  identity: HostIdentity
  /** Reports the warnings about damaged state files, until the signal aborts. */
  followDamageWarnings(onWarnings: (warnings: string[]) => void, signal: AbortSignal): Promise<void>
  /** Called when `facts` would return something else. */
  onChange(): void
  /** Ends the host's part of the node, and starts it again with the saved standing. */
  reopen(): void
  onProblem: ProblemReporter
  signal: AbortSignal
}

const IDLE_MS = 2 ** 31 - 1

export const createIdentityGuard = (options: IdentityGuardOptions) => {
  const { cluster, followDamageWarnings } = options
  const { self: hostId, store, machine } = options.identity
  const warnings = { twins: [] as string[], damage: [] as string[] }

  const setWarnings = (kind: keyof typeof warnings, next: string[]): void => {
    if (next.join() === warnings[kind].join()) return
    warnings[kind] = next
    options.onChange()
  }

  const check = async (membership: Membership): Promise<void> => {
    const listed = membership.members.find(({ id }) => id === cluster.boot.id)
    if (!listed) return
    const saved = store.current()
    // The list may not have this node's latest tags yet.
    const tags = { ...listed.tags, [STATE_TABLE]: hostId, [RANK_TAG]: String(rankOf(saved)) }
    const self = { ...listed, tags }
    const next = nextStanding(saved, self, hostId, membership)
    if (next.standing === 'clone') return store.change(next).finally(options.reopen)
    setWarnings('twins', describeTwins(self, hostId, membership))
    options.onProblem('identity', warnings.twins.join('; ') || undefined)
    if (next === saved) return
    await store.change({ ...next, machine })
    cluster.setTags(rankTags(next))
  }

  return {
    facts: (): Pick<HostFacts, 'machine' | 'warnings'> => {
      const all = [...warnings.twins, ...warnings.damage]
      return { machine, ...(all.length > 0 && { warnings: all }) }
    },
    isOutranked: (member: Contender): boolean =>
      findSuperior(member, readMembership(cluster)) !== undefined,
    /** Runs until the signal aborts. */
    run: (): Promise<void> =>
      runTogether(options.signal, [
        (signal) => followMembership(cluster, check, { signal, recheckMs: IDLE_MS }),
        (signal) => followDamageWarnings((next) => setWarnings('damage', next), signal),
      ]),
  }
}
