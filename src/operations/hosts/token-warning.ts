import { BlockList } from 'node:net'
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { splitHostPort } from '../../lib/net.ts'

type InterfaceAddresses = NodeJS.Dict<Pick<NetworkInterfaceInfo, 'address' | 'cidr' | 'family'>[]>

/**
 * Warns if all seeds (`ip:port`) of a token are on the node's own Docker networks, because other
 * hosts cannot join with it. Undefined if there is nothing to warn about.
 */
export const localSeedsWarning = (
  reach: string | undefined,
  addresses: readonly string[],
  interfaces: InterfaceAddresses = networkInterfaces(),
): string | undefined => {
  if (reach !== 'engine' || addresses.length === 0) return undefined
  const localNetworks = new BlockList()
  for (const { family, cidr } of Object.values(interfaces).flatMap((entries) => entries ?? [])) {
    const [address = '', prefix] = cidr?.split('/') ?? []
    if (family === 'IPv4') localNetworks.addSubnet(address, Number(prefix))
  }
  const isLocal = (address: string): boolean => localNetworks.check(splitHostPort(address).host)
  if (!addresses.every(isLocal)) return undefined
  return `this token works only for nodes on this Docker engine, since other hosts cannot reach ${addresses.join(', ')}; for other hosts, start a node here with SERFNODE_REACH=hosts and use its token`
}
