// Divides a subnet. The router and the reserved ranges go to its end, because users fix addresses
// near its start, and around every address that the file names.
import {
  addressAt,
  contains,
  ipFamily,
  offsetIn,
  overlaps,
  prefixLength,
  rangeSize,
  subnetAt,
} from '../../lib/ip.ts'
import {
  IPV4_PREFIX_LIMITS,
  type NetworkDefinition,
  type NetworkLayout,
} from '../../spec/service/networking.ts'
import { subnetConfig, subnetSetting } from './definition.ts'
import { AddressError } from './errors.ts'
import { IPV6_EXTRA_BITS } from './subnets.ts'

/** A smaller `ip_range` is left to containers, and a smaller subnet has no `exportRange`. */
const ROOMY_SIZE = 32

type LayoutRequest = {
  definition: NetworkDefinition
  subnet: string
  subnet6: string | undefined
  /** The `ipv4_address` and `ipv6_address` of the network's services. */
  fixed: readonly string[]
  /** An earlier layout of this subnet. What is in nobody's way stays where it was. */
  previous: NetworkLayout | undefined
}

/** Where the router, the reserved ranges and the hosts' own addresses lie. */
export const infrastructureRange = (definition: NetworkDefinition, subnet: string): string => {
  const ipRange = subnetConfig(definition, 4)?.ipRange
  return ipRange && rangeSize(ipRange) >= ROOMY_SIZE ? ipRange : subnet
}

/** Why a definition's `ipam` cannot work, whatever else is in the cluster. */
export const checkIpam = (definition: NetworkDefinition): string | undefined => {
  const subnets = (definition.ipam?.config ?? []).flatMap(({ subnet }) => subnet ?? [])
  if (new Set(subnets.map(ipFamily)).size < subnets.length) {
    return 'ipam.config has two subnets of one address family; keep one, and make it larger'
  }
  for (const config of [subnetConfig(definition, 4), subnetConfig(definition, 6)]) {
    if (!config) continue
    const { subnet, ipRange = subnet, gateway = subnet, auxAddresses } = config
    const outside = [ipRange, gateway, ...auxAddresses].find((item) => !contains(subnet, item))
    if (outside) return `${outside} in ipam.config is outside the subnet ${subnet}`
  }
  const ipv6 = definition.enable_ipv6 ? subnetConfig(definition, 6)?.subnet : undefined
  const maxPrefix = IPV4_PREFIX_LIMITS.max + IPV6_EXTRA_BITS
  if (ipv6 && prefixLength(ipv6) > maxPrefix) {
    return `its subnet ${ipv6} is too small; use at least a /${maxPrefix}`
  }
  return undefined
}

/** Throws AddressError. */
export const divideSubnet = (request: LayoutRequest): Omit<NetworkLayout, 'createdAt'> => {
  const { definition, subnet, subnet6, fixed, previous } = request
  assertUsableSize(request)
  const config = subnetConfig(definition, 4)
  const gateway = chooseGateway(definition, subnet)
  const ipv6 = subnet6 && {
    subnet: subnet6,
    gateway: chooseGateway(definition, subnet6),
  }
  const area = infrastructureRange(definition, subnet)
  const taken = [
    ...namedAddresses(definition, { subnet, gateway, ...(ipv6 && { ipv6 }) }, fixed),
    ...(config?.ipRange && config.ipRange !== area ? [config.ipRange] : []),
  ]
  const reserve = (size: number, former: string | undefined): string | undefined => {
    const range = findBlock(area, size, taken, former)
    if (range) taken.push(range)
    return range
  }
  const size = rangeSize(area)
  const router = reserve(1, previous && `${previous.router}/32`)
  const dockerRange = reserve(Math.min(256, Math.max(2, size / 16)), previous?.dockerRange)
  const exportRange =
    size >= ROOMY_SIZE && reserve(Math.min(1_024, size / 8), previous?.exportRange)
  if (!router || !dockerRange) {
    const hint = `set a larger ${subnetSetting(definition, 4)}`
    throw new AddressError(definition.name, `its subnet ${subnet} is full; ${hint}`)
  }
  return {
    subnet,
    gateway,
    router: addressAt(router, 0),
    dockerRange,
    ...(exportRange && { exportRange }),
    ...(ipv6 && { ipv6 }),
  }
}

/** The IPv4 addresses that have a meaning of their own, or whose IPv6 counterpart has one. */
export const namedAddresses = (
  definition: NetworkDefinition,
  { subnet, gateway, ipv6 }: Pick<NetworkLayout, 'subnet' | 'gateway' | 'ipv6'>,
  fixed: readonly string[],
): string[] => {
  const named = [
    ...[subnet, ...(ipv6 ? [ipv6.subnet] : [])].map((range) => addressAt(range, 0)),
    addressAt(subnet, -1),
    gateway,
    ...(ipv6 ? [ipv6.gateway] : []),
    ...(subnetConfig(definition, 4)?.auxAddresses ?? []),
    ...(subnetConfig(definition, 6)?.auxAddresses ?? []),
    ...fixed,
  ]
  // The inverse of `withIpv6`.
  const mirror = ipv6 && `${addressAt(ipv6.subnet, -1)}/${prefixLength(subnet) + IPV6_EXTRA_BITS}`
  return named.flatMap((address) => {
    if (contains(subnet, address)) return address
    return mirror && contains(mirror, address) ? addressAt(subnet, offsetIn(mirror, address)) : []
  })
}

const assertUsableSize = ({ definition, subnet, subnet6 }: LayoutRequest): void => {
  const { min, max } = IPV4_PREFIX_LIMITS
  const length = prefixLength(subnet)
  if (length < min || length > max) {
    const hint = `set ${subnetSetting(definition, 4)} to a range between /${min} and /${max}`
    throw new AddressError(definition.name, `its subnet cannot be ${subnet}; ${hint}`)
  }
  if (subnet6 && prefixLength(subnet6) > length + IPV6_EXTRA_BITS) {
    const hint = `use at least a /${length + IPV6_EXTRA_BITS}`
    throw new AddressError(
      definition.name,
      `${subnet6} has fewer addresses than ${subnet}; ${hint}`,
    )
  }
}

/** Like Docker: the first address of `ip_range` or of the subnet that can be used. */
const chooseGateway = (definition: NetworkDefinition, subnet: string): string => {
  const config = subnetConfig(definition, ipFamily(subnet))
  if (config?.gateway) return config.gateway
  const taken = [addressAt(subnet, 0), ...(config?.auxAddresses ?? [])]
  for (let offset = 0; ; offset++) {
    const address = addressAt(config?.ipRange ?? subnet, offset)
    if (!contains(subnet, address)) {
      const reason = 'its ip_range has no address for the gateway; set ipam.config.gateway'
      throw new AddressError(definition.name, reason)
    }
    if (!taken.includes(address)) return address
  }
}

/** The last free block of `size` addresses in `area`, or else the largest smaller one. */
const findBlock = (
  area: string,
  size: number,
  taken: readonly string[],
  former: string | undefined,
): string | undefined => {
  const isFree = (block: string): boolean => !taken.some((other) => overlaps(other, block))
  if (former && contains(area, former) && rangeSize(former) <= size && isFree(former)) return former
  for (let length = 32 - Math.log2(size); length <= 32; length++) {
    for (let index = 2 ** (length - prefixLength(area)) - 1; index >= 0; index--) {
      const block = subnetAt(area, length, index)
      if (isFree(block)) return block
    }
  }
  return undefined
}
