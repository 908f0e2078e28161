// Chooses the subnets of a network: those of its file, or free ones from a pool.
import { quickHash } from '../../lib/hash.ts'
import {
  contains,
  type IpFamily,
  ipFamily,
  overlaps,
  prefixLength,
  subnetAt,
} from '../../lib/ip.ts'
import type { NetworkDefinition, NetworkLayout } from '../../spec/service/networking.ts'
import type { HostRecord } from '../state.ts'
import { subnetConfig, subnetSetting } from './definition.ts'
import { AddressError } from './errors.ts'

/** A range that is in use. `description` completes "the subnet overlaps ...". */
export type UsedRange = { range: string; description: string; remedy?: string }

/** In order of preference. The later ones are for hosts with a route such as 10.0.0.0/8. */
const DEFAULT_POOLS = {
  4: ['10.208.0.0/12', '172.16.0.0/16', '172.28.0.0/14', '192.168.128.0/17'],
  6: ['fd73:6572:666e::/48'],
}
const DEFAULT_PREFIX = { 4: 21, 6: 64 }
const MAX_CANDIDATES = 4_096
const MAX_LISTED_RANGES = 3

/** The difference in prefix length between an IPv6 and an IPv4 range of the same size. */
export const IPV6_EXTRA_BITS = 96

export const subnetsOf = ({ subnet, ipv6 }: NetworkLayout): string[] =>
  ipv6 ? [subnet, ipv6.subnet] : [subnet]

/** What a host uses. A Docker network called `network` is the one that ours takes the place of. */
export const rangesOfHost = (host: HostRecord, network: string): UsedRange[] => [
  ...(host.network?.routes ?? []).map((range) => ({
    range,
    description: `the route ${range} of ${host.name}`,
    remedy: `remove the route and restart the node on ${host.name}`,
  })),
  ...(host.network?.dockerNetworks ?? [])
    .filter(({ name }) => name !== network)
    .map(({ name, subnet }) => ({
      range: subnet,
      description: `the Docker network ${name} (${subnet}) of ${host.name}`,
    })),
]

export const rangesOfNetwork = (name: string, layout: NetworkLayout): UsedRange[] =>
  subnetsOf(layout).map((range) => ({ range, description: `the network ${name} (${range})` }))

/** Why the network cannot have these subnets, with the setting that changes them. */
export const findCollision = (
  definition: NetworkDefinition,
  subnets: readonly string[],
  used: readonly UsedRange[],
): string | undefined => {
  for (const subnet of subnets) {
    const other = used.find(({ range }) => overlaps(range, subnet))
    if (!other) continue
    const remedies = [
      `set another ${subnetSetting(definition, ipFamily(subnet))}`,
      other.remedy ?? [],
    ]
    return `its subnet ${subnet} overlaps ${other.description}; ${remedies.flat().join(', or ')}`
  }
  return undefined
}

/** Whether `subnet` is one that the definition could have been given. */
export const allowsSubnet = (definition: NetworkDefinition, subnet: string): boolean => {
  const family = ipFamily(subnet)
  const config = subnetConfig(definition, family)
  if (config) return config.subnet === subnet
  const pool = customPool(definition, family)
  const isInPool = pool === undefined || contains(pool, subnet)
  return isInPool && prefixLength(subnet) >= minimumPrefix(definition, family)
}

/** Throws AddressError. */
export const chooseSubnet = (
  definition: NetworkDefinition,
  family: IpFamily,
  used: readonly UsedRange[],
): string => {
  const config = subnetConfig(definition, family)
  if (config) {
    const collision = findCollision(definition, [config.subnet], used)
    if (collision) throw new AddressError(definition.name, collision)
    return config.subnet
  }
  const custom = customPool(definition, family)
  const pools = custom ? [custom] : DEFAULT_POOLS[family]
  for (const pool of pools) {
    const subnet = findFreeSubnet(definition, pool, used)
    if (subnet) return subnet
  }
  throw new AddressError(definition.name, explainFullPools(definition, pools, used))
}

const customPool = ({ subnet_pool }: NetworkDefinition, family: IpFamily): string | undefined =>
  subnet_pool && ipFamily(subnet_pool) === family ? subnet_pool : undefined

/** Each IPv4 address has its counterpart in the IPv6 subnet, so it may not be the larger one. */
const minimumPrefix = (definition: NetworkDefinition, family: IpFamily): number => {
  const ipv6 = family === 4 && definition.enable_ipv6 ? subnetConfig(definition, 6) : undefined
  return ipv6 ? prefixLength(ipv6.subnet) - IPV6_EXTRA_BITS : 0
}

/** Starts at a hash of the name: hosts that lay out one network agree, and two rarely collide. */
const findFreeSubnet = (
  definition: NetworkDefinition,
  pool: string,
  used: readonly UsedRange[],
): string | undefined => {
  const family = ipFamily(pool)
  const inPool = used.filter(({ range }) => overlaps(range, pool))
  if (inPool.some(({ range }) => contains(range, pool))) return undefined
  const length = Math.max(
    DEFAULT_PREFIX[family],
    prefixLength(pool),
    minimumPrefix(definition, family),
  )
  const count = 2 ** (length - prefixLength(pool))
  const start = quickHash(definition.name)
  for (let step = 0; step < Math.min(count, MAX_CANDIDATES); step++) {
    const subnet = subnetAt(pool, length, (start + step) % count)
    if (!inPool.some(({ range }) => overlaps(range, subnet))) return subnet
  }
  return undefined
}

const explainFullPools = (
  definition: NetworkDefinition,
  pools: readonly string[],
  used: readonly UsedRange[],
): string => {
  const users = used
    .filter(({ range }) => pools.some((pool) => overlaps(pool, range)))
    .sort((a, b) => prefixLength(a.range) - prefixLength(b.range))
    .map(({ description }) => description)
  const more = users.length > MAX_LISTED_RANGES ? [`${users.length - MAX_LISTED_RANGES} more`] : []
  const listed = [...users.slice(0, MAX_LISTED_RANGES), ...more].join(', ')
  const setting = subnetSetting(definition, ipFamily(pools[0] ?? ''))
  return `no subnet is free in ${pools.join(', ')}, because of ${listed}; set another ${setting}`
}
