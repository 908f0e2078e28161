import type { PlacementView } from '../../scheduler/placement-view.ts'
import type { HostClient } from './host-client.ts'

/** A node that has just started knows the other hosts only once it has their records. */
export const awaitCluster = async (host: Pick<HostClient, 'hosts'>): Promise<PlacementView> => {
  for (let view = await host.hosts(); ; view = await host.hosts({ watch: view.index })) {
    const { self, hosts } = view
    if (hosts.some(({ id, state }) => id === self && state !== 'starting')) return view
  }
}
