import type { RouterConfig } from '../../../src/network/router/router-config.ts'
import { assignExportAddresses } from '../../../src/network/topology/export-addresses.ts'
import { assignLinkAddresses } from '../../../src/network/topology/link-addresses.ts'
import { planRouter } from '../../../src/network/topology/plan-router.ts'
import type { RouterContext } from '../../../src/network/topology/router-context.ts'
import type {
  Addresses,
  Topology,
  TopologyAttachment,
  TopologyEndpoint,
  TopologyNetwork,
  TopologyService,
} from '../../../src/network/topology/topology.ts'

/** The subnet of each network is `10.N.0.0/16`, and that of `dual` also `fd00::/64`. */
const NUMBERS = { shop_default: 1, blog_default: 2, inner: 3, outer: 4, dual: 5 }
type NetworkName = keyof typeof NUMBERS

const addressesOn = (network: NetworkName, host: number): Addresses => ({
  ipv4: `10.${NUMBERS[network]}.0.${host}`,
  ...(network === 'dual' && { ipv6: `fd00::${host}` }),
})

const NETWORKS = (Object.keys(NUMBERS) as NetworkName[]).map(
  (name): TopologyNetwork => ({
    name,
    isInternal: name === 'inner',
    subnet: `10.${NUMBERS[name]}.0.0/16`,
    ...(name === 'dual' && { subnet6: 'fd00::/64' }),
    gateway: addressesOn(name, 1),
    router: addressesOn(name, 2),
    dockerRange: `10.${NUMBERS[name]}.254.0/24`,
    exportRange: `10.${NUMBERS[name]}.255.0/24`,
  }),
)

type ServiceOptions = Partial<Omit<TopologyService, 'endpoints'>> & {
  on?: Partial<Record<NetworkName, Partial<TopologyAttachment>>>
  /** By the last number of their addresses. */
  containers?: Record<number, Partial<TopologyEndpoint>>
}

/** A service whose addresses end in `host`. Its containers are local and ready by default. */
export const service = (
  key: string,
  host: number,
  options: ServiceOptions = {},
): TopologyService => {
  const [project = '', name = ''] = key.split('/')
  const { on = { [`${project}_default`]: {} }, containers = {}, ...rest } = options
  const networks = Object.keys(on) as NetworkName[]
  return {
    project,
    name,
    addressing: 'virtual',
    links: [],
    hasOwnDns: false,
    attachments: networks.map((network) => ({
      network,
      address: addressesOn(network, host),
      aliases: [],
      isDefault: network === `${project}_default`,
      ...on[network],
    })),
    endpoints: Object.entries(containers).map(([last, endpoint], index) => ({
      id: `${key}/${last}`,
      service: key,
      names: [`${project}-${name}-${index + 1}`],
      state: 'ready',
      location: 'local',
      addresses: Object.fromEntries(networks.map((net) => [net, addressesOn(net, Number(last))])),
      ...endpoint,
    })),
    ...rest,
  }
}

export const topologyOf = (services: readonly TopologyService[]): Topology => ({
  networks: NETWORKS,
  services,
  peers: [],
})

export const ALL_LOCAL = new Map(NETWORKS.map(({ name }) => [name, `id of ${name}`]))

/** Plans the router, and answers questions as it would. */
export const plan = (services: readonly TopologyService[], given: Partial<RouterContext> = {}) => {
  const topology = topologyOf(services)
  const known = { dockerIds: ALL_LOCAL, proxyTargets: [], legacyBackends: new Map(), ...given }
  const { exports } = assignExportAddresses(topology, known)
  const links = assignLinkAddresses(topology)
  const config: RouterConfig = planRouter(topology, { ...known, exports, links })
  const viewOf = (client: string) => {
    const view = config.views.find(({ clients }) => clients.includes(client))
    if (!view) throw new Error(`${client} has no view`)
    return view
  }
  const backendsOf = (address: string | undefined) =>
    config.virtualAddresses.find((virtual) => virtual.address === address)?.backends
  const resolve = (client: string, name: string) => {
    const { records, overrides } = viewOf(client)
    const own = overrides?.find(({ clients }) => clients.includes(client))?.records ?? []
    return [...own, ...records].find((record) => record.name === name)?.addresses
  }
  return { config, links, viewOf, backendsOf, resolve }
}
