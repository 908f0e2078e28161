import type { HostClient } from '../../connect/api/host-client.ts'
import type { PlacementView } from '../../views/placement-view.ts'

/** A node that has just started knows the other hosts only once it has their records. */
export const awaitCluster = (host: Pick<HostClient, 'until'>): Promise<PlacementView> =>
  host.until(
    '/v1/hosts',
    (view) => view.hosts.some(({ id, state }) => id === view.self && state !== 'starting') && view,
  )
