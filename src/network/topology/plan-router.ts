import { isDeepStrictEqual } from 'node:util'
import { contains } from '../../lib/ip.ts'
import type { RouterConfig, RouterNetwork, RouterStatus } from '../router/router-config.ts'
import { planDnsViews } from './dns-views.ts'
import { planHairpins } from './hairpins.ts'
import type { RouterContext } from './router-context.ts'
import { listAddresses, listEntryNetworks, type NetworksByName } from './services.ts'
import type { Topology, TopologyNetwork, TopologyPeer } from './topology.ts'
import { planVirtualAddresses } from './virtual-addresses.ts'

/** The configuration of this host's router, except for its tunnel. */
export const planRouter = (topology: Topology, context: RouterContext): RouterConfig => {
  const networks = new Map(topology.networks.map((network) => [network.name, network]))
  const masqueraded = topology.peers.filter(keepsOldRoutes).flatMap(({ addresses }) => addresses)
  const hairpins = planHairpins(topology, context)
  return {
    networks: topology.networks.map((network) =>
      toRouterNetwork(network, context.dockerIds.get(network.name)),
    ),
    virtualAddresses: [
      ...planVirtualAddresses(topology.services, networks, context),
      // So that the router answers ARP for them.
      ...hairpins.proxy.map(({ source }) => ({ address: source, backends: [] })),
    ],
    ...(hairpins.router && { hairpins: hairpins.router }),
    views: planDnsViews(topology.services, networks, context),
    ...(context.hasPortTable && { outsiderBackends: listOutsiderBackends(topology, networks) }),
    ...(masqueraded.length > 0 && { masqueraded }),
  }
}

/** Their answers reach the host on the bridge on which the router has called them. */
const listOutsiderBackends = ({ services }: Topology, networks: NetworksByName): string[] =>
  services.flatMap((service) =>
    service.endpoints.flatMap((endpoint) => {
      if (endpoint.location !== 'local' || service.hasOtherUplink) return []
      const [network] = listEntryNetworks(service, endpoint, networks)
      return (network?.isInternal === false && endpoint.addresses[network.name]?.ipv4) || []
    }),
  )

/** A host that is down may only lack its node. Its router then runs on, and learns no new address. */
const keepsOldRoutes = ({ isUp, isDegraded }: TopologyPeer): boolean => !isUp || isDegraded === true

/** Like `planRouter`, but plans only when the input has changed. Most passes change nothing. */
export const createRouterPlanner = (): typeof planRouter => {
  let last: { input: unknown; config: RouterConfig } | undefined
  return (topology, context) => {
    const { services, endpoints } = context.links
    const input = [topology, { ...context, links: [services, endpoints] }]
    if (!last || !isDeepStrictEqual(input, last.input))
      last = { input, config: planRouter(topology, context) }
    return last.config
  }
}

/** Whether a container with these addresses may start: the router is there, and has its view. */
export const isRouted = (config: RouterConfig | undefined, addresses: readonly string[]): boolean =>
  config?.views.some(({ clients }) => addresses.every((address) => clients.includes(address))) ===
    true && addresses.every((address) => isAttached(config, address))

/**
 * Whether the router has none of the planned backends of a virtual address yet, and is about to get
 * them. Nobody waits for a router that has a problem or is not configured.
 */
export const awaitsBackends = (
  planned: RouterConfig | undefined,
  { applied, problem }: RouterStatus,
  address: string | undefined,
): boolean => {
  if (!planned || !applied || problem !== undefined) return false
  const backendsIn = ({ virtualAddresses }: RouterConfig): readonly string[] =>
    virtualAddresses.find((each) => each.address === address)?.backends ?? []
  const wanted = backendsIn(planned)
  return wanted.length > 0 && !backendsIn(applied).some((backend) => wanted.includes(backend))
}

const isAttached = ({ networks }: RouterConfig, address: string): boolean =>
  networks.some(
    ({ dockerId, subnet, subnet6 = subnet }) =>
      dockerId !== undefined && (contains(subnet, address) || contains(subnet6, address)),
  )

const toRouterNetwork = (network: TopologyNetwork, dockerId: string | undefined): RouterNetwork => {
  const { name, subnet, subnet6, gateway, router, transit, dockerRange, exportRange } = network
  return {
    name,
    ...(dockerId !== undefined && { dockerId }),
    subnet,
    ...(subnet6 !== undefined && { subnet6 }),
    address: router,
    ...(transit && { transit }),
    hostLocal: [
      ...listAddresses(gateway),
      ...listAddresses(router),
      dockerRange,
      ...(exportRange === undefined ? [] : [exportRange]),
    ],
  }
}
