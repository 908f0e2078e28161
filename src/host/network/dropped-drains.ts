import { selectBackends } from '../../network/topology/select-endpoints.ts'
import type { Topology } from '../../network/topology/topology.ts'
import { listDrains } from '../../scheduler/addresses/drains.ts'
import type { ClusterView } from '../../scheduler/view.ts'

/** The ids of the drains whose containers get no new connections in this topology. */
export const listDroppedDrains = ({ state }: ClusterView, { services }: Topology): string[] => {
  // The topology lacks the networks that cannot exist on this host, but their drains wait for it too.
  const all = [...state.hosts.values()].flatMap(({ network }) => listDrains(network?.endpoints))
  if (all.length === 0) return []
  const serving = services.flatMap(({ endpoints }) =>
    listDrains(selectBackends(endpoints.filter(({ oneOff }) => !oneOff))),
  )
  return all.filter((id) => !serving.includes(id)).sort()
}
