import { quickHash } from '../../lib/hash.ts'

/**
 * The subnet of a host's replicas. Containers get addresses in the lower half, services in the
 * upper one.
 */
export type HostSubnet = {
  subnet: string
  gateway: string
  /** The range from which the engine allocates container addresses. */
  lower: string
  upper: string
  /** The address of the host's node, in the upper half. */
  node: string
  /** The address of the host's router, at the end of the lower half. */
  router: string
}

const toNumber = (ip: string): number =>
  ip.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)

const toIp = (number: number): string =>
  [24, 16, 8, 0].map((shift) => Math.floor(number / 2 ** shift) % 256).join('.')

/** Splits a subnet such as `172.18.0.0/16`. Undefined if it is too small or not IPv4. */
export const splitSubnet = (subnet: string): HostSubnet | undefined => {
  const [, ip = '', bits = ''] = /^(\d+(?:\.\d+){3})\/(\d+)$/.exec(subnet) ?? []
  const length = Number(bits)
  if (ip === '' || length > 27) return undefined
  const first = toNumber(ip)
  const half = 2 ** (31 - length)
  return {
    subnet,
    gateway: toIp(first + 1),
    lower: `${ip}/${length + 1}`,
    upper: `${toIp(first + half)}/${length + 1}`,
    node: toIp(first + 2 * half - 2),
    router: toIp(first + half - 1),
  }
}

/**
 * Allocates an address in the upper half for each name. Programs may cache addresses, so a name
 * keeps its address for good, even while it is unused. Names that do not fit are left out.
 */
export const allocateAddresses = (
  names: Iterable<string>,
  known: Readonly<Record<string, string>>,
  { upper, node }: Pick<HostSubnet, 'upper' | 'node'>,
): Record<string, string> => {
  const [ip = '', bits] = upper.split('/')
  const first = toNumber(ip)
  // Excludes the first address, which looks like a network address, the node's, and the broadcast
  // address.
  const capacity = 2 ** (32 - Number(bits)) - 3
  const addresses = { ...known }
  const taken = new Set(Object.values(known))
  for (const name of new Set(names)) {
    if (addresses[name] !== undefined) continue
    if (taken.size >= capacity) break
    let offset = quickHash(name) % capacity
    while (taken.has(toIp(first + 1 + offset))) offset = (offset + 1) % capacity
    const address = toIp(first + 1 + offset)
    if (address === node) continue
    addresses[name] = address
    taken.add(address)
  }
  return addresses
}
