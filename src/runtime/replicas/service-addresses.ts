import { quickHash } from '../../lib/hash.ts'
import {
  addressAt,
  contains,
  isAddress,
  isCidr,
  prefixLength,
  rangeSize,
  subnetAt,
} from '../../lib/ip.ts'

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
  /** For `status`: why the host still has an outdated subnet. */
  problem?: string
}

/** Splits a subnet such as `172.18.0.0/16`. Undefined if it is too small or not IPv4. */
export const splitSubnet = (subnet: string): HostSubnet | undefined => {
  const length = prefixLength(subnet)
  if (!isCidr(subnet, 4) || length > 27) return undefined
  const lower = subnetAt(subnet, length + 1, 0)
  return {
    subnet,
    gateway: addressAt(subnet, 1),
    lower,
    upper: subnetAt(subnet, length + 1, 1),
    node: addressAt(subnet, -2),
    router: addressAt(lower, -1),
  }
}

/**
 * Allocates an address in the upper half for each name. Programs may cache addresses, so a name
 * keeps its address even while it is unused, until the subnet changes. Names that do not fit are
 * left out.
 */
export const allocateAddresses = (
  names: Iterable<string>,
  known: Readonly<Record<string, string>>,
  { upper, node }: Pick<HostSubnet, 'upper' | 'node'>,
): Record<string, string> => {
  // Excludes the first address, which looks like a network address, the node's, and the broadcast
  // address.
  const capacity = rangeSize(upper) - 3
  const addresses = Object.fromEntries(
    Object.entries(known).filter(([, address]) => isAddress(address) && contains(upper, address)),
  )
  const taken = new Set(Object.values(addresses))
  for (const name of new Set(names)) {
    if (addresses[name] !== undefined) continue
    if (taken.size >= capacity) break
    let offset = quickHash(name) % capacity
    while (taken.has(addressAt(upper, 1 + offset))) offset = (offset + 1) % capacity
    const address = addressAt(upper, 1 + offset)
    if (address === node) continue
    addresses[name] = address
    taken.add(address)
  }
  return addresses
}
