import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { isNodeContainer, LABEL } from '../labels.ts'
import { REPLICA_NETWORK } from './replica-network.ts'

export const isHostNode = ({ Labels, NetworkSettings }: ContainerSummary): boolean =>
  Labels[LABEL.image] !== undefined &&
  isNodeContainer(Labels) &&
  Boolean(NetworkSettings.Networks[REPLICA_NETWORK]?.IPAddress)

/**
 * Finds the node that runs services on this engine, and its address on a network shared with the
 * node `self`.
 */
export const findHostNode = (
  containers: readonly ContainerSummary[],
  self: string,
): { id: string; address: string } | undefined => {
  const getNetworks = (container: ContainerSummary | undefined) =>
    container?.NetworkSettings.Networks ?? {}
  const localNetworks = getNetworks(containers.find(({ Id }) => Id === self))
  const host = containers.find((container) => container.Id !== self && isHostNode(container))
  const [address] = Object.entries(getNetworks(host)).flatMap(([name, { IPAddress }]) =>
    name !== REPLICA_NETWORK && Object.hasOwn(localNetworks, name) ? IPAddress || [] : [],
  )
  return host && address !== undefined ? { id: host.Id, address } : undefined
}

const SERVICE_NAME_LINE = /^\d{1,3}(\.\d{1,3}){3}( [a-z0-9_-]+(\.[a-z0-9_-]+)*\.serf)+$/

/** Keeps only the well-formed lines of another node's hosts file of service names. */
export const sanitizeServiceNames = (text: string): string =>
  text
    .split('\n')
    .filter((line) => SERVICE_NAME_LINE.test(line))
    .map((line) => `${line}\n`)
    .join('')
