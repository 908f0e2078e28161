import { isIPv6 } from 'node:net'
import { isLoopback } from '../../lib/net.ts'
import type { PortBinding } from './container-types.ts'

/**
 * The bindings of a port that other hosts can reach at `address`. Docker publishes a port for IPv4 and
 * for IPv6. If it chooses the numbers they may differ, and each works only with its own IP version.
 */
export const findReachableBindings = (
  bindings: readonly PortBinding[] | null | undefined,
  address: string,
): PortBinding[] => {
  const external = (bindings ?? []).filter(
    ({ HostIp, HostPort }) => Number(HostPort) > 0 && !isLoopback(HostIp),
  )
  const ipv6Bindings = external.filter(({ HostIp = '' }) => isIPv6(HostIp))
  // Engines that report one binding for both versions give the IPv4 address, or none.
  if (isIPv6(address) && ipv6Bindings.length > 0) return ipv6Bindings
  return external.filter((binding) => !ipv6Bindings.includes(binding))
}
