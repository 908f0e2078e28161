import { isIPv6 } from 'node:net'
import { isLoopback } from '../../lib/net.ts'
import type { PortBinding } from './container-types.ts'

/**
 * The bindings of a port by which other hosts find it at `address`. Docker publishes it for IPv4 and for
 * IPv6, and when it chooses the number itself, these may be two: each leads there by its own protocol only.
 */
export const findReachableBindings = (
  bindings: readonly PortBinding[] | null | undefined,
  address: string,
): PortBinding[] => {
  const open = (bindings ?? []).filter(
    ({ HostIp, HostPort }) => Number(HostPort) > 0 && !isLoopback(HostIp),
  )
  const ofIPv6 = open.filter(({ HostIp = '' }) => isIPv6(HostIp))
  // Engines that tell one address for both tell that of IPv4, or none.
  if (isIPv6(address) && ofIPv6.length > 0) return ofIPv6
  return open.filter((one) => !ofIPv6.includes(one))
}
