import { ipFamily } from '../../lib/ip.ts'
import type { Topology } from '../../network/topology/topology.ts'
import { listHostAddresses } from '../../scheduler/host-addresses.ts'
import { findRouteTargets } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { isInsideName } from '../../spec/ingress/routes.ts'
import type { IngressSettings } from '../../spec/ingress/settings.ts'
import type { HostNames } from './host-names.ts'

/** Empty unless the proxy decides something by the caller: a route has `allow`, or proxies are trusted. */
export const toHairpinTopology = (
  { self, state }: ClusterView,
  memberAddresses: ReadonlyMap<string, string>,
  readSettings: () => IngressSettings,
  keepAddress: HostNames['keepMemberAddress'],
): Pick<Topology, 'hairpin'> => {
  const routes = [...findRouteTargets(state).keys()].flatMap(
    (key) => state.routes?.get(key)?.routes ?? [],
  )
  if (routes.length === 0) return {}
  const { trustedProxies } = readSettings()
  if (!trustedProxies && !routes.some(({ allow }) => allow)) return {}
  // A node that restarts lists no member at first, and must not stop trusting a tunnel.
  const own = keepAddress(memberAddresses.get(state.hosts.get(self)?.member ?? ''))
  const hostAddresses = listHostAddresses(own, state.hostSpecs.get(self)?.labels).filter(
    (address) => ipFamily(address) === 4,
  )
  return { hairpin: { hostAddresses, trustedServices: trustedProxies?.services ?? [] } }
}

/** The addresses of all hosts, if the proxy has a name for the inside, or trusts a range that may have them. */
export const listClusterAddresses = (
  { state }: ClusterView,
  memberAddresses: ReadonlyMap<string, string>,
  readSettings: () => IngressSettings,
): string[] => {
  const routes = [...(state.routes?.values() ?? [])].flatMap((each) => each.routes)
  if (routes.length === 0) return []
  if (!routes.some(({ name }) => isInsideName(name)) && !readSettings().trustedProxies) return []
  return [...state.hosts]
    .flatMap(([id, { member }]) =>
      listHostAddresses(memberAddresses.get(member), state.hostSpecs.get(id)?.labels),
    )
    .sort()
}
