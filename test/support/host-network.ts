import { normalizeIp } from '../../src/lib/ip.ts'
import type { HostNetwork } from '../../src/network/advertise/host-address/host-network.ts'

/** A host with these addresses, such as `10.0.0.2/24`. The first has the default route. */
export const hostWith = (
  cidrs: readonly string[],
  more: Partial<HostNetwork> = {},
): HostNetwork => {
  const interfaces = cidrs.map((cidr, index) => ({
    name: `eth${index}`,
    address: cidr.split('/')[0]!,
    network: normalizeIp(cidr),
  }))
  const defaultAddress = interfaces[0]?.address
  return { interfaces, defaultAddress, routed: defaultAddress, ...more }
}
