// The addresses that an existing container has, or gets back at its next start.
import type { EndpointSettings } from '../../drivers/docker/container-types.ts'
import { isAddress, normalizeIp } from '../../lib/ip.ts'
import { LABEL } from '../labels.ts'
import type { ContainerAddresses } from './leases.ts'

type Endpoints = Readonly<Record<string, EndpointSettings>>

/** The value of `LABEL.addresses`: `shop_default=10.210.0.9=fd00::9,shop_back=10.210.1.9`. */
export const formatAddressLabel = (addresses: ContainerAddresses): string =>
  Object.entries(addresses)
    .map(([name, { ipv4, ipv6 }]) => [encodeURIComponent(name), ipv4, ipv6 ?? []].flat().join('='))
    .join(',')

/**
 * A service container's addresses on the cluster networks to which it is connected. They come from
 * its label, because Podman does not report those of a container that does not run.
 */
export const leasedAddresses = (
  labels: Readonly<Record<string, string>>,
  endpoints: Endpoints,
): ContainerAddresses => {
  const entries = (labels[LABEL.addresses] ?? '').split(',').map((entry) => entry.split('='))
  return Object.fromEntries(
    Object.entries(endpoints).flatMap(([name, endpoint]) => {
      const [, labelled, ipv6] = entries.find(([key]) => key === encodeURIComponent(name)) ?? []
      // A user may have connected it again, with another address.
      const ipv4 = reportedAddress(endpoint) ?? labelled
      if (labelled === undefined || ipv4 === undefined || !isAddress(ipv4, 4)) return []
      const hasIpv6 = ipv4 === labelled && ipv6 !== undefined && isAddress(ipv6, 6)
      return [[name, { ipv4, ...(hasIpv6 && { ipv6: normalizeIp(ipv6) }) }]]
    }),
  )
}

/** The IPv4 addresses of any container, on all its networks. */
export const occupiedAddresses = (
  labels: Readonly<Record<string, string>>,
  endpoints: Endpoints,
): string[] => [
  ...Object.values(endpoints).flatMap((endpoint) => reportedAddress(endpoint) ?? []),
  ...ipv4Addresses(leasedAddresses(labels, endpoints)),
]

export const ipv4Addresses = (addresses: ContainerAddresses): string[] =>
  Object.values(addresses).map(({ ipv4 }) => ipv4)

const reportedAddress = ({ IPAMConfig, IPAddress }: EndpointSettings): string | undefined =>
  IPAMConfig?.IPv4Address || IPAddress || undefined
