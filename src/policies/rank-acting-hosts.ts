import type { ClusterView } from '../scheduler/view.ts'
import { advertisedCapabilities } from '../spec/versions/capabilities.ts'

/** The ids of the hosts that can act for a policy, in an order on which all hosts agree. */
export const rankHosts = ({ state, liveness }: ClusterView, capability: string): string[] =>
  [...state.hosts]
    .filter(
      ([id, { isSyncing, engineFault, engineLabels }]) =>
        liveness.get(id) === 'up' &&
        // A degraded host tells its peers that it is syncing, but its agent works.
        (!isSyncing || engineFault !== undefined) &&
        advertisedCapabilities(engineLabels).includes(capability),
    )
    .map(([id]) => id)
    .sort()
