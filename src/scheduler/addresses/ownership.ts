// Decides which host owns each address that hosts have taken for their slices. They take them
// without asking each other, so two may list the same one until the loser hears of it.
import type { ClusterState, HostRecord } from '../state.ts'
import type { ClusterNetwork } from './cluster-networks.ts'
import { byName } from './definition.ts'
import { heldAddresses } from './host-usage.ts'
import type { Slice } from './records.ts'

/** The host's slice, unless it is of an earlier subnet of the network. */
export const sliceOf = (host: HostRecord | undefined, { name, layout }: ClusterNetwork) => {
  const slice = byName(host?.slices, name)
  return slice?.subnet === layout.subnet ? slice : undefined
}

/** A host takes and adopts addresses only once it knows its peers' records and its own routes. */
export const isSliceCurrent = ({ isSyncing, network }: HostRecord): boolean =>
  !isSyncing && network?.routes !== undefined

/**
 * Host ids by IPv4 address. A service beats every host, since clients remember its address and a
 * container is easily replaced. Then an address in use beats a spare one, and the older slice wins.
 */
export const findOwners = (
  network: ClusterNetwork,
  hosts: ClusterState['hosts'],
): Map<string, string> => {
  const { name, space, addresses } = network
  const ofServices = new Set([...addresses.values()].map(({ ipv4 }) => ipv4))
  const slices = [...hosts]
    .flatMap(([id, host]) => {
      const slice = sliceOf(host, network)
      return slice ? { id, slice, held: heldAddresses(host, name) } : []
    })
    .sort((a, b) => olderFirst(a.slice, b.slice) || (a.id < b.id ? -1 : 1))
  const owners = new Map<string, string>()
  const grant = (address: string, id: string): void => {
    if (!owners.has(address) && !ofServices.has(address)) owners.set(address, id)
  }
  for (const { id, slice, held } of slices) {
    if (space.transit.has(slice.transit)) grant(slice.transit, id)
    for (const address of slice.addresses) {
      if (held.has(address) && space.dynamic.has(address)) grant(address, id)
    }
  }
  for (const { id, slice, held } of slices) {
    for (const address of slice.addresses) {
      if (!held.has(address) && space.dynamic.has(address)) grant(address, id)
    }
  }
  return owners
}

const olderFirst = (a: Slice, b: Slice): number => a.createdAt - b.createdAt
