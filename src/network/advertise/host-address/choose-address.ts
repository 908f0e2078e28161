// Decides at which address of its host a node is reached, and whether its ports listen only there.

import { contains, isPrivateIpv4 } from '../../../lib/ip.ts'
import type { HostInterface, HostNetwork } from './host-network.ts'

/** An address to return to. It is saved, so the field names are fixed. */
export type PreferredAddress = {
  address: string
  /** Behind 1:1 NAT: the address of the interface, to which `address` is translated. */
  local?: string | undefined
  /** The range of that interface. */
  network: string
}

export type HostAddress = {
  address: string
  /** Where its packets arrive. Absent for a configured address that the host has never had. */
  local?: string | undefined
  /** The host does not have `local` at the moment, as while its VPN is down. */
  isAway?: true
}

type AddressInputs = {
  /** The user's choice, or else the last address if it was not that of the default route. */
  preferred: PreferredAddress | undefined
  /** Whether to wait for `preferred`: the user chose it, or other hosts know the node by it. */
  isAwaited: boolean
}

/** Undefined if the host has no route at all. */
export const chooseAddress = (
  host: HostNetwork,
  { preferred, isAwaited }: AddressInputs,
): HostAddress | undefined => {
  if (preferred === undefined) return direct(host.routed)
  const { address, local = address, network } = preferred
  // What looked like NAT may have been a VPN that was down.
  if (findInterface(host, address)) return direct(address)
  if (findInterface(host, local)) return { address, local }
  // Behind NAT too: this may be a clone, which must not pass for the original.
  const successor = findInNetwork(host, network)
  if (successor) return direct(successor.address)
  if (isSubstitute(host, address)) return direct(host.answered)
  return isAwaited ? { address, local, isAway: true } : direct(host.routed)
}

/** For SERF_IP, which may be an address of another machine that forwards. */
export const locateAddress = (
  host: HostNetwork,
  address: string,
  last: PreferredAddress | undefined,
): HostAddress => {
  if (findInterface(host, address)) return { address, local: address }
  return last?.address === address ? { address, local: address, isAway: true } : { address }
}

export const findInterface = (host: HostNetwork, address = ''): HostInterface | undefined =>
  host.interfaces.find((each) => each.address === address)

const direct = (address: string | undefined): HostAddress | undefined =>
  address === undefined ? undefined : { address, local: address }

/** DHCP, or a restore on another machine, gives a host another address of the same network. */
const findInNetwork = (host: HostNetwork, network: string): HostInterface | undefined =>
  host.interfaces.find(({ address }) => contains(network, address))

/** Other hosts answer on another interface. A cluster never leaves a private network by itself. */
const isSubstitute = (host: HostNetwork, address: string): boolean => {
  const substitute = findInterface(host, host.answered)
  return substitute !== undefined && (isPrivateIpv4(substitute.address) || !isPrivateIpv4(address))
}

/** The only address on which the cluster's ports listen. Undefined for all of them. */
export const chooseBindAddress = (
  { address, local }: HostAddress,
  setting: 'address' | 'all' | undefined,
  bindsByDefault: boolean,
): string | undefined => {
  const isPrivate = isPrivateIpv4(address) && isPrivateIpv4(local ?? '')
  const binds = setting ? setting === 'address' : bindsByDefault && isPrivate
  return binds ? local : undefined
}
