import type { Table } from '../../cluster/store/table.ts'
import type { ProxyInput } from '../../network/ingress/proxy-input.ts'
import type { AddressesByKey } from '../../network/topology/assign-addresses.ts'
import { RELEASES, slotKey } from '../../network/topology/export-addresses.ts'
import { clusterNetworks } from '../../scheduler/addresses/cluster-networks.ts'
import { subnetsOf } from '../../scheduler/addresses/subnets.ts'
import { chooseCertificates, readThumbprint } from '../../scheduler/ingress/certificates.ts'
import { findServingTargets } from '../../scheduler/ingress/proxy-digest.ts'
import { readRoutes, routeOwner } from '../../scheduler/ingress/routes.ts'
import { readIngressSettings } from '../../scheduler/ingress/settings.ts'
import { listStickySlots } from '../../scheduler/ingress/sticky-slots.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { INGRESS_NETWORK } from '../../spec/ingress/system-project.ts'

/** `addresses` are this host's export addresses. `problem` names the running services without one. */
export const planProxyInput = (
  table: Table,
  view: ClusterView,
  addresses: AddressesByKey,
): { input: ProxyInput; problem?: string } => {
  const routes = readRoutes(table, view.state)
  const [serving, slots] = [findServingTargets(view), listStickySlots(view)]
  const toService = (owner: string) => {
    const target = serving.get(owner) ?? ''
    const replicas = slots.get(target)?.flatMap((slot) => {
      const address = addresses[slotKey(target, slot)]
      return address ? { slot, address } : []
    })
    const [outdated, current] = RELEASES.map((release) => addresses[slotKey(target, release)])
    return {
      owner,
      address: addresses[target],
      replicas,
      ...(outdated && current && { releases: { outdated, current } }),
    }
  }
  const unreached = [...serving].flatMap(([key, target]) => {
    const { address, replicas } = toService(key)
    return address && replicas?.length === slots.get(target)?.length ? [] : key
  })
  return {
    input: {
      routes: routes.map((route) => ({ ...route, ...toService(routeOwner(route)) })),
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
