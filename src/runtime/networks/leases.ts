// Gives each container its address on each cluster network, before the container is created. Pure.
import { contains } from '../../lib/ip.ts'
import { type InterfaceAddresses, withIpv6 } from '../../spec/service/networking.ts'
import type { AssignedNetwork } from '../replicas/assignments.ts'

/** By network name. */
export type ContainerAddresses = Readonly<Record<string, InterfaceAddresses>>

export type LeaseRequest = {
  /** Stays the same when the container is replaced, so that its addresses do too. */
  id: string
  /** By name: the networks on which it needs an address. */
  networks: Readonly<Record<string, AssignedNetwork>>
  /** It gets its service's addresses, and none from the slices. */
  holdsServiceAddress?: boolean
  /** The addresses of its container, if it has one. */
  held: ContainerAddresses
}

export type Leases = {
  /** By request id. A network is missing if its slice has no free address. */
  addresses: ReadonlyMap<string, ContainerAddresses>
  /** The IPv4 addresses that have been in use, the most recent last. */
  history: readonly string[]
}

export const NO_LEASES: Leases = { addresses: new Map(), history: [] }

const MAX_HISTORY = 4096

/** `occupied`: the IPv4 addresses of all containers, whether or not they have a request. */
export const leaseAddresses = (
  requests: readonly LeaseRequest[],
  occupied: ReadonlySet<string>,
  previous: Leases,
): Leases => {
  const leased = new Set<string>()
  const addresses = new Map(
    requests.map(({ id }) => [id, {} as Record<string, InterfaceAddresses>]),
  )
  const isFree = (ipv4: string): boolean => !leased.has(ipv4) && !occupied.has(ipv4)
  const lastUse = new Map(previous.history.map((ipv4, index) => [ipv4, index]))

  type Rule = (request: LeaseRequest, name: string, network: AssignedNetwork) => string | undefined
  const keepHeld: Rule = ({ held }, name, { slice }) =>
    slice.find((ipv4) => ipv4 === held[name]?.ipv4 && !leased.has(ipv4))
  // A node that has lost its records learns its slices from the containers, which takes a pass.
  const keepUndisputed: Rule = ({ id, held }, name, network) => {
    const ipv4 = held[name]?.ipv4
    if (ipv4 === undefined || leased.has(ipv4) || !mayJoinSlice(ipv4, network)) return undefined
    return (previous.addresses.get(id)?.[name]?.ipv4 ?? ipv4) === ipv4 ? ipv4 : undefined
  }
  const keepLeased: Rule = ({ id }, name, { slice }) =>
    slice.find((ipv4) => ipv4 === previous.addresses.get(id)?.[name]?.ipv4 && isFree(ipv4))
  // Other hosts and DNS caches take a moment to learn that an address has a new holder.
  const takeLongestUnused: Rule = (_request, _name, { slice }) =>
    slice.filter(isFree).sort((a, b) => (lastUse.get(a) ?? -1) - (lastUse.get(b) ?? -1))[0]

  for (const rule of [keepHeld, keepUndisputed, keepLeased, takeLongestUnused]) {
    for (const request of requests) {
      const own = addresses.get(request.id) ?? {}
      for (const [name, network] of Object.entries(request.networks)) {
        if (request.holdsServiceAddress) own[name] = network.serviceAddress
        const ipv4 = Object.hasOwn(own, name) ? undefined : rule(request, name, network)
        if (ipv4 === undefined) continue
        own[name] = withIpv6(network.layout, ipv4)
        leased.add(ipv4)
      }
    }
  }
  const history = [...previous.history.filter(isFree), ...new Set([...occupied, ...leased])]
  return { addresses, history: history.slice(-MAX_HISTORY) }
}

const mayJoinSlice = (
  ipv4: string,
  { layout, serviceAddress, lostAddresses = [] }: AssignedNetwork,
): boolean =>
  contains(layout.subnet, ipv4) && ipv4 !== serviceAddress.ipv4 && !lostAddresses.includes(ipv4)
