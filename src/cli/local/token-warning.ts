import { BlockList } from 'node:net'
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { splitHostPort } from '../../lib/net.ts'

type Interfaces = NodeJS.Dict<Pick<NetworkInterfaceInfo, 'address' | 'cidr' | 'family'>[]>

/**
 * The warning about a token from a node of this `reach` with seeds at these addresses (`ip:port`): when
 * all are on the node's own networks, other hosts cannot join with it. Undefined: no warning.
 */
export const localSeedsWarning = (
  reach: string | undefined,
  addresses: readonly string[],
  interfaces: Interfaces = networkInterfaces(),
): string | undefined => {
  if (reach !== 'engine' || addresses.length === 0) return undefined
  const own = new BlockList()
  for (const { family, cidr } of Object.values(interfaces).flatMap((some) => some ?? [])) {
    const [address = '', prefix] = cidr?.split('/') ?? []
    if (family === 'IPv4') own.addSubnet(address, Number(prefix))
  }
  const isHere = (address: string): boolean => own.check(splitHostPort(address).host)
  if (!addresses.every(isHere)) return undefined
  return `this token works only for nodes on this Docker engine, since other hosts cannot reach ${addresses.join(', ')}; for other hosts, start a node here with SERFNODE_REACH=hosts and use its token`
}
