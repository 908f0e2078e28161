// A network in the form of Podman's own API, which alone can turn off its resolver.
import { addressAt, isCidr } from '../../../lib/ip.ts'

type BridgeNetwork = {
  Name: string
  Driver: string
  Internal: boolean
  Labels: Record<string, string>
  EnableIPv6?: boolean | undefined
  Options?: Record<string, string> | undefined
  IPAM?: { Config?: { Subnet?: string; Gateway?: string; IPRange?: string }[] } | undefined
}

/** The first version of that API with this form. */
export const PODMAN_API_VERSION = '4.0.0'

/** Apart from the resolver, it is the network that Podman makes of Docker's request. */
export const toPodmanNetwork = ({ Options = {}, IPAM, ...network }: BridgeNetwork): object => {
  const mtu = Options['com.docker.network.driver.mtu']
  return {
    name: network.Name,
    driver: network.Driver,
    internal: network.Internal,
    labels: network.Labels,
    ipv6_enabled: network.EnableIPv6,
    dns_enabled: false,
    network_interface: Options['com.docker.network.bridge.name'],
    options: { isolate: 'true', ...(mtu && { mtu }) },
    subnets: IPAM?.Config?.map(({ Subnet, Gateway, IPRange = '' }) => ({
      subnet: Subnet,
      gateway: Gateway,
      ...(isCidr(IPRange) && {
        lease_range: { start_ip: addressAt(IPRange, 0), end_ip: addressAt(IPRange, -1) },
      }),
    })),
  }
}
