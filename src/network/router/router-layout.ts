// A `RouterConfig` by subnet and family, as the renderers need it. Addresses come from other hosts,
// so whatever is not one, or is not where it belongs, is left out.
import {
  contains,
  createRangeLookup,
  ipFamily,
  isAddress,
  isCidr,
  normalizeIp,
} from '../../lib/ip.ts'
import {
  LINK_RANGE,
  type RouterConfig,
  type RouterHairpins,
  type RouterNetwork,
} from './router-config.ts'

/** The network through which the router reaches the node, the outside and other hosts. */
export type RouterUplink = {
  network: string
  /** The router's. */
  address: string
  gateway: string
  subnet: string
  /** The node's address. */
  node: string
  /** The host's engine can have a port table. */
  allowsTable?: boolean
}

export type Subnet = {
  cidr: string
  /** The router's IPv4 address on the interface. Absent if the router is not on the network. */
  interfaceAt?: string | undefined
  router: string
  transit?: string | undefined
  hostLocal: string[]
}

export type RouterLayout = {
  uplink: Subnet
  subnets: Subnet[]
  /** `subnet` is absent in `LINK_RANGE`. */
  virtual: { address: string; subnet?: Subnet | undefined; backends: string[] }[]
  /** `peer` is the public key of the host that has the address. */
  remote: { address: string; subnet: Subnet; peer: string }[]
  masqueraded: string[]
  outsiderBackends: string[]
  hairpins?: RouterHairpins | undefined
}

export const toRouterLayout = (config: RouterConfig, uplink: RouterUplink): RouterLayout => {
  const subnets = config.networks.flatMap(toSubnets)
  const { address: router, subnet: cidr } = uplink
  const findSubnet = createRangeLookup(subnets, (subnet) => subnet.cidr)
  const findHostLocal = createRangeLookup(
    subnets.flatMap(({ hostLocal }) => hostLocal),
    String,
  )

  const virtual = config.virtualAddresses.flatMap(({ address: text, backends }) =>
    validAddresses([text]).flatMap((address) => {
      const subnet = findSubnet(address)
      if (subnet?.interfaceAt === undefined && !contains(LINK_RANGE, address)) return []
      return { address, subnet, backends: validAddresses(backends).filter(inFamilyOf(address)) }
    }),
  )
  const remote = (config.tunnel?.peers ?? []).flatMap(({ publicKey, addresses }) =>
    validAddresses(addresses).flatMap((address) => {
      const subnet = findSubnet(address)
      if (!subnet || findHostLocal(address) !== undefined) return []
      return { address, subnet, peer: publicKey }
    }),
  )
  return {
    uplink: { cidr, interfaceAt: router, router, hostLocal: [] },
    subnets,
    virtual: uniqueByAddress(virtual),
    remote: uniqueByAddress(remote),
    masqueraded: validAddresses(config.masqueraded ?? []),
    outsiderBackends: validAddresses(config.outsiderBackends ?? []),
    hairpins: config.hairpins && areValid(config.hairpins) ? config.hairpins : undefined,
  }
}

const areValid = ({ backend, networks, kinds }: RouterHairpins): boolean =>
  [
    backend,
    ...networks.flatMap(({ gateway, router }) => [gateway, router]),
    ...kinds.map(({ source }) => source),
  ].every((address) => isAddress(address, 4))

export const validRanges = (ranges: readonly string[]): string[] =>
  ranges.filter((range) => isAddress(range) || isCidr(range)).map(normalizeIp)

const validAddresses = (addresses: readonly (string | undefined)[]): string[] => [
  ...new Set(addresses.flatMap((text = '') => (isAddress(text) ? normalizeIp(text) : []))),
]

const inFamilyOf = (model: string) => (other: string) => ipFamily(other) === ipFamily(model)

const uniqueByAddress = <T extends { address: string }>(items: T[]): T[] => [
  ...new Map(items.map((item) => [item.address, item])).values(),
]

const toSubnets = (network: RouterNetwork): Subnet[] => {
  const { dockerId, address, transit } = network
  const isAttached = dockerId !== undefined && isAddress(address.ipv4)
  const ranges = [network.subnet, network.subnet6 ?? ''].filter((range) => isCidr(range))
  return ranges.flatMap((cidr) => {
    const router = validAddresses([address.ipv4, address.ipv6]).find(inFamilyOf(cidr))
    if (router === undefined) return []
    return {
      cidr: normalizeIp(cidr),
      interfaceAt: isAttached ? address.ipv4 : undefined,
      router,
      transit: validAddresses([transit?.ipv4, transit?.ipv6]).find(inFamilyOf(cidr)),
      hostLocal: validRanges(network.hostLocal).filter(inFamilyOf(cidr)),
    }
  })
}
