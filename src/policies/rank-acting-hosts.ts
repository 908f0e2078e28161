import type { ClusterView } from '../scheduler/view.ts'
import { knowsPolicy, type Policy } from './legacy/known-policies.ts'

/** The ids of the hosts that can act for a policy, in an order on which all hosts agree. */
export const rankActingHosts = ({ state, liveness }: ClusterView, policy: Policy): string[] =>
  [...state.hosts]
    .filter(
      ([id, host]) =>
        liveness.get(id) === 'up' &&
        // A degraded host tells its peers that it is syncing, but its agent works.
        (!host.isSyncing || host.engineFault !== undefined) &&
        knowsPolicy(host, policy),
    )
    .map(([id]) => id)
    .sort()
