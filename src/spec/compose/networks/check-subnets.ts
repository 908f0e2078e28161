// Checks the top-level `networks` for what Docker or the cluster would refuse only later.
import { contains, ipFamily, isAddress, isCidr, overlaps, prefixLength } from '../../../lib/ip.ts'
import { IPV4_PREFIX_LIMITS } from '../../service/networking.ts'
import type { ComposeNetwork, ComposeProject, SubnetPoolSetting } from '../model.ts'
import { type Finding, findIf, under } from '../parse/context.ts'
import { canSpanHosts, type ExistingNetworks, engineDriver } from './network-definition.ts'

type Pool = NonNullable<NonNullable<ComposeNetwork['ipam']>['config']>[number]

type Subnet = { key: string; index: number; network: ComposeNetwork; subnet: string }

/** The router's `LINK_RANGE`. A network within it would reach the services of all others. */
export const RESERVED_RANGE = '240.77.0.0/16'

export const findSubnetProblems = (project: ComposeProject): Finding[] => {
  const { networks = {} } = project
  const subnets = Object.entries(networks).flatMap(([key, network]) =>
    poolsOf(network).flatMap(({ subnet = '' }, index) =>
      isCidr(subnet) ? { key, index, network, subnet } : [],
    ),
  )
  return [
    ...checkSubnetPool(project),
    ...Object.entries(networks).flatMap(([key, network]) => [
      ...under(['networks', key], [...checkName(network), ...checkSubnetPool(network)]),
      ...poolsOf(network).flatMap((pool, index) => under(poolPath(key, index), checkPool(pool))),
    ]),
    ...subnets.flatMap((entry, position) => {
      const message =
        checkSize(entry) ??
        checkReserved(entry.subnet) ??
        findConflict(entry, subnets.slice(0, position))
      return message ? { path: [...poolPath(entry.key, entry.index), 'subnet'], message } : []
    }),
  ]
}

export const findUnusedRanges = (
  { networks = {} }: ComposeProject,
  existing: ExistingNetworks,
): Finding[] =>
  Object.entries(networks)
    .filter(([, network]) => canSpanHosts(network) && !existing.has(network.name))
    .flatMap(([key, network]) =>
      poolsOf(network).flatMap(({ ip_range }, index) =>
        findIf(
          ip_range && ipFamily(ip_range) === 6 && network.enable_ipv6,
          [...poolPath(key, index), 'ip_range'],
          'has no effect for IPv6: containers get their addresses from the end of the subnet',
        ),
      ),
    )

/** The `ipam` of an external network has no effect. */
export const poolsOf = ({ external, ipam }: ComposeNetwork): readonly Pool[] =>
  external ? [] : (ipam?.config ?? [])

const poolPath = (key: string, index: number): string[] => [
  'networks',
  key,
  'ipam',
  'config',
  `${index}`,
]

const checkName = ({ name, external }: ComposeNetwork): Finding[] => [
  ...findIf(
    !external && !/^[a-zA-Z0-9][\w.-]*$/.test(name),
    ['name'],
    `"${name}" cannot name a network; use letters, digits, "_", "." and "-", beginning with a letter or digit`,
  ),
  ...findIf(
    ['bridge', 'host', 'none'].includes(name),
    ['name'],
    `${name} is one of Docker's own networks; use network_mode: ${name} in the service`,
  ),
  ...findIf(
    name === 'serfnode' && !external,
    ['name'],
    "serfnode is the network of the host's node; choose another name",
  ),
]

const checkPool = ({ subnet, ip_range, gateway, aux_addresses = {} }: Pool): Finding[] => {
  if (subnet !== undefined && !isCidr(subnet))
    return [
      { path: ['subnet'], message: `found "${subnet}", expected a range such as 172.28.0.0/24` },
    ]
  const check = (path: string[], text: string | undefined, isRange = false): Finding[] => {
    if (text === undefined) return []
    const expected = isRange ? 'a range such as 172.28.0.128/25' : 'an IP address'
    if (!(isRange ? isCidr(text) : isAddress(text)))
      return [{ path, message: `found "${text}", expected ${expected}` }]
    if (subnet === undefined) return [{ path, message: 'needs a subnet beside it; add one' }]
    return findIf(!contains(subnet, text), path, `${text} is outside the subnet ${subnet}`)
  }
  return [
    ...check(['ip_range'], ip_range, true),
    ...check(['gateway'], gateway),
    ...Object.entries(aux_addresses).flatMap(([host, ip]) => check(['aux_addresses', host], ip)),
  ]
}

const checkSubnetPool = (owner: { 'x-serfnode'?: SubnetPoolSetting }): Finding[] => {
  const pool = owner['x-serfnode']?.subnet_pool
  const message = pool && checkReserved(pool)
  return message ? [{ path: ['x-serfnode', 'subnet_pool'], message }] : []
}

const checkReserved = (range: string): string | undefined =>
  overlaps(range, RESERVED_RANGE)
    ? `${range} overlaps ${RESERVED_RANGE}, which Serfnode uses on each host; choose another range`
    : undefined

const checkSize = ({ network, subnet }: Subnet): string | undefined => {
  if (!canSpanHosts(network) || ipFamily(subnet) === 6) return undefined
  const { min, max } = IPV4_PREFIX_LIMITS
  if (prefixLength(subnet) < min) return `${subnet} is too large; use a /${min} at most`
  if (prefixLength(subnet) <= max) return undefined
  return `${subnet} has no room for Serfnode's router beside the containers; a /28 holds a few containers, and a /24 over a hundred`
}

const findConflict = ({ key, network, subnet }: Subnet, earlier: Subnet[]): string | undefined => {
  const family = ipFamily(subnet)
  const isSecond = earlier.some((other) => other.key === key && ipFamily(other.subnet) === family)
  if (isSecond && engineDriver(network) === 'bridge')
    return `a bridge network has only one IPv${family} subnet; keep one, or define a second network`
  const rival = earlier.find(
    (other) =>
      (other.key === key || other.network.name !== network.name) &&
      (other.network.ipam?.driver ?? 'default') === (network.ipam?.driver ?? 'default') &&
      overlaps(other.subnet, subnet),
  )
  return rival && `${subnet} overlaps ${rival.subnet} of the network ${rival.key}; change one`
}
