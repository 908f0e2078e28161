import type { AttachedNetwork } from './networks.ts'

/** Another node of the cluster on this engine. */
export type Neighbor = {
  /** Of its container. */
  name: string
  /** The names of its Docker networks. */
  networks: readonly string[]
  /** From where it is reached; undefined as long as it does not say. */
  reach?: 'engine' | 'hosts'
}

export type SharedNetwork = {
  /** This node's address on the network on which most of them are. */
  ip?: string
  /** One that is on another network, and so cannot reach this node there. */
  apart?: Neighbor
}

/** Where the nodes beside this one reach it; `address` counts when it makes no difference to them. */
export const chooseSharedNetwork = (
  networks: readonly AttachedNetwork[],
  neighbors: readonly Neighbor[],
  address: string | undefined,
): SharedNetwork => {
  const [best] = networks
    .filter(({ ip }) => ip !== '')
    .map(({ name, ip }) => ({ ip, there: neighbors.filter((one) => one.networks.includes(name)) }))
    .sort((a, b) => b.there.length - a.there.length || +(b.ip === address) - +(a.ip === address))
  const ip = best && best.there.length > 0 ? best.ip : address
  // One that says nothing yet may be of another cluster, and one that other hosts reach is not met here.
  const apart = best && neighbors.find((one) => one.reach === 'engine' && !best.there.includes(one))
  return { ...(ip !== undefined && { ip }), ...(apart && { apart }) }
}
