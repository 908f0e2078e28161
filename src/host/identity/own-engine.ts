import type { ContainerInspect } from '../../drivers/docker/client.ts'
import { contains, isAddress } from '../../lib/ip.ts'
import type { HostMember } from '../environment.ts'

/**
 * Whether a member's address is that of a container on this node's engine. During an upgrade the old
 * node and the new one both run there, with one host id and two addresses.
 */
export const isOnOwnEngine = (
  address: string,
  { reach, serf_ip }: Pick<HostMember, 'reach' | 'serf_ip'>,
  { NetworkSettings }: Pick<ContainerInspect, 'NetworkSettings'>,
): boolean =>
  reach !== 'hosts' ||
  Object.values(NetworkSettings.Networks).some(
    ({ IPAddress, IPPrefixLen }) =>
      // A network on which other hosts reach this node, such as a macvlan, has their nodes too.
      IPAddress !== serf_ip &&
      Boolean(IPAddress && IPPrefixLen) &&
      isAddress(address, 4) &&
      contains(`${IPAddress}/${IPPrefixLen}`, address),
  )
