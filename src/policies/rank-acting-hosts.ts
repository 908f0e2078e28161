import type { ClusterView } from '../scheduler/view.ts'

/** The ids of the hosts that can act for a policy, in an order on which all hosts agree. */
export const rankActingHosts = ({ state, liveness }: ClusterView): string[] =>
  [...state.hosts]
    .filter(
      ([id, host]) =>
        liveness.get(id) === 'up' &&
        // A degraded host tells its peers that it is syncing, but its agent works.
        (!host.isSyncing || host.engineFault !== undefined),
    )
    .map(([id]) => id)
    .sort()
