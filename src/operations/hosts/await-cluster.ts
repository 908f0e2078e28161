import type { HostClient } from '../../connect/api/host-client.ts'
import type { PlacementView } from '../../views/placement-view.ts'

/** A node that has just started knows the other hosts only once it has their records. */
export const awaitCluster = async (host: Pick<HostClient, 'hosts'>): Promise<PlacementView> => {
  for (let view = await host.hosts(); ; view = await host.hosts({ watch: view.index })) {
    const { self, hosts } = view
    if (hosts.some(({ id, state }) => id === self && state !== 'starting')) return view
  }
}
