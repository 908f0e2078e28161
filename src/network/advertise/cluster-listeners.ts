import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { isPortForwarder } from '../tunnel/port-forwarder.ts'
import { RELAY_OF } from './relay/relay-container.ts'

/** Where the engine says that the cluster's ports of a host listen. */
export type ClusterListeners = {
  /** `all`, or addresses of the host. Empty while gossip is not published. */
  addresses: string[]
  /** Those at which the node's own container publishes gossip. Only a new container can change them. */
  fixed: string[]
}

type Container = Pick<ContainerSummary, 'Id' | 'Labels' | 'Ports'>

export const findClusterListeners = (
  running: readonly Container[],
  nodeId: string,
  gossipPort: number,
): ClusterListeners => {
  const published = (matches: (container: Container) => boolean) =>
    running.filter(matches).flatMap(({ Ports }) => Ports.filter(({ PublicPort }) => PublicPort))
  const isGossip = ({ PublicPort }: Container['Ports'][number]) => PublicPort === gossipPort
  const own = published(({ Id }) => Id === nodeId).filter(isGossip)
  const gossip = [
    ...own,
    ...published(({ Labels }) => Labels[RELAY_OF] === nodeId).filter(isGossip),
  ]
  const tunnel = gossip.length > 0 ? published(({ Labels }) => isPortForwarder(Labels)) : []
  return { addresses: listAddresses([...gossip, ...tunnel]), fixed: listAddresses(own) }
}

/**
 * Whether the ports listen where the node wants them: at its `bind_ip`, or else at all addresses.
 * `fixed`: they do not, and only a new container can change that.
 */
export const judgeBinding = (
  { addresses, fixed }: ClusterListeners,
  bindAddress = 'all',
): 'applied' | 'fixed' | 'pending' => {
  if (addresses.join() === bindAddress) return 'applied'
  return fixed.length > 0 ? 'fixed' : 'pending'
}

const listAddresses = (ports: Container['Ports']): string[] => [
  ...new Set(ports.map(({ IP }) => (!IP || IP === '0.0.0.0' || IP === '::' ? 'all' : IP))),
]
