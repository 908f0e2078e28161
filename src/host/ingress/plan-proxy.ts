import type { Table } from '../../cluster/store/table.ts'
import type { ProxyInput } from '../../network/ingress/proxy-input.ts'
import type { AddressesByKey } from '../../network/topology/assign-addresses.ts'
import { clusterNetworks } from '../../scheduler/addresses/cluster-networks.ts'
import { subnetsOf } from '../../scheduler/addresses/subnets.ts'
import { chooseCertificates, readThumbprint } from '../../scheduler/ingress/certificates.ts'
import { findServingTargets } from '../../scheduler/ingress/proxy-digest.ts'
import { readRoutes, routeOwner } from '../../scheduler/ingress/routes.ts'
import { readIngressSettings } from '../../scheduler/ingress/settings.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { INGRESS_NETWORK } from '../../spec/ingress/system-project.ts'

/** `addresses` are this host's export addresses. `problem` names the running services without one. */
export const planProxyInput = (
  table: Table,
  view: ClusterView,
  addresses: AddressesByKey,
): { input: ProxyInput; problem?: string } => {
  const routes = readRoutes(table, view.state)
  const serving = new Map(
    [...findServingTargets(view)].map(([key, target]) => [key, addresses[target]]),
  )
  const unreached = [...serving].flatMap(([key, address]) => (address ? [] : key))
  return {
    input: {
      routes: routes.map((route) => ({ ...route, address: serving.get(routeOwner(route)) })),
      certificates: chooseCertificates(table, routes, table.now()),
      thumbprint: readThumbprint(table),
      settings: readIngressSettings(table),
      hiddenRanges: listHiddenRanges(view),
    },
    ...(unreached.length > 0 && {
      problem: `it has no address for ${unreached.slice(0, 3).join(', ')}; see the warnings of this host about its networks`,
    }),
  }
}

/** The router, Docker's own proxy and other hosts all connect from the proxies' subnet. */
export const listHiddenRanges = ({ state }: ClusterView): string[] => {
  const network = clusterNetworks(state.services).get(INGRESS_NETWORK)
  return network ? subnetsOf(network.layout) : []
}
