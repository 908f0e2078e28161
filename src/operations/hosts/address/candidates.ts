// The addresses at which a machine may be reachable, in the order in which they are tried.

import { contains, isAddress, isPrivateIpv4 } from '../../../lib/ip.ts'
import { isLoopback } from '../../../lib/net.ts'
import type { AddressChoice } from '../../../network/advertise/host-address/address-files.ts'
import { findInterface } from '../../../network/advertise/host-address/choose-address.ts'
import type {
  HostInterface,
  HostNetwork,
} from '../../../network/advertise/host-address/host-network.ts'

/** `local` is the interface's address, which behind 1:1 NAT is not `address`. */
export type AddressCandidate = { address: string; local: string; network: string }

/** Each that fails costs several seconds. */
const MAX_CANDIDATES = 5

/** An address that no interface has may be translated to `behind`, or to that of the default route. */
export const toCandidate = (
  host: HostNetwork,
  address: string,
  behind?: string,
): AddressCandidate | undefined => {
  if (!isAddress(address, 4) || isLoopback(address)) return undefined
  const [found] = [address, behind, host.defaultAddress].flatMap(
    (each) => findInterface(host, each) ?? [],
  )
  return found && { address, local: found.address, network: found.network }
}

const toCandidates = (
  host: HostNetwork,
  preferred: readonly (string | undefined)[],
  behind?: string,
): AddressCandidate[] => {
  const own = host.interfaces.map(({ address }) => address)
  return [...new Set([...preferred, ...own.filter(isPrivateIpv4), ...own])]
    .flatMap((address = '') => toCandidate(host, address, behind) ?? [])
    .slice(0, MAX_CANDIDATES)
}

export type NewHostFacts = {
  host: HostNetwork
  /** The address that the user gave, resolved. */
  given: string | undefined
  /** The machine's own address at which the ssh login arrived. */
  loggedInAt: string | undefined
  /** The addresses of the members, if they are settled. */
  members: readonly string[]
  /** The interfaces of each other machine, if a private network that all of them share is preferred. */
  companions?: readonly (readonly HostInterface[])[] | undefined
}

/** Some providers give each server a /32 of their private network. */
const isNeighbour = ({ address, network }: HostInterface, other: HostInterface): boolean =>
  other.address !== address &&
  contains(network.endsWith('/32') ? `${address}/16` : network, other.address)

const listSharedAddresses = ({ host, companions }: NewHostFacts): string[] =>
  host.interfaces
    .filter((own) => companions?.every((each) => each.some((other) => isNeighbour(own, other))))
    .map(({ address }) => address)
    .filter(isPrivateIpv4)

/** The given address comes first, unless the machine is on the cluster's private network. */
export const listNewHostCandidates = (facts: NewHostFacts): AddressCandidate[] => {
  const { host, given = facts.loggedInAt, loggedInAt, members } = facts
  const isOnPrivateNetwork =
    members.length > 0 && [...members, host.routed ?? ''].every(isPrivateIpv4)
  const inside = isOnPrivateNetwork ? [host.routed] : listSharedAddresses(facts)
  const first = isPrivateIpv4(given ?? '') ? [] : inside
  return toCandidates(host, [...first, given, loggedInAt], loggedInAt)
}

/** For the only host of a cluster. `seenAs` is where the new host saw its connection come from. */
export const listFirstHostCandidates = (
  host: HostNetwork,
  seenAs: string | undefined,
  newHost: HostNetwork,
): AddressCandidate[] =>
  // The new host would connect to itself.
  toCandidates(host, [seenAs, host.routed], host.routed).filter(
    ({ address }) => !findInterface(newHost, address),
  )

export const toChoice = ({ address, local, network }: AddressCandidate): AddressChoice => ({
  address,
  ...(local !== address && { local }),
  network,
})

/** None for the host's only address, which its node finds by itself. */
export const toTrialChoice = (
  { defaultAddress, interfaces }: HostNetwork,
  candidate: AddressCandidate,
): AddressChoice | undefined =>
  defaultAddress === candidate.address && interfaces.length === 1
    ? undefined
    : { ...toChoice(candidate), isByTrial: true }
