// When a replica may get connections. One with a health check must be healthy; one without must
// accept a connection on one of its ports.

import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { awaitsPostStart } from '../hooks/hook-state.ts'
import { ipv4Addresses } from '../networks/held-addresses.ts'
import { addressesOf } from '../networks/replica-addresses.ts'
import type { Routing } from '../networks/replica-networks.ts'
import { type ObservedContainer, runKey } from '../observed-container.ts'
import { isHealthy } from '../reconciler/health-policy.ts'
import { getHistory, type ReconcilerMemory } from '../reconciler/memory.ts'
import { hasSettled } from '../reconciler/task-history.ts'
import { REPLICA_NETWORK } from './replica-network.ts'

/** Whether a container may get connections, or has completed. */
export const isReady = (
  container: ObservedContainer,
  memory: ReconcilerMemory,
  now: number,
): boolean => {
  const history = getHistory(memory, container.taskId)
  const finalState = memory.finalStates.get(container.id)
  if (finalState?.finishedAt === container.finishedAt) return finalState.state === 'done'
  if (container.status !== 'running' || !hasSettled(history, now)) return false
  if (awaitsPostStart(container, memory.hookRecords.get(runKey(container)))) return false
  return container.health ? isHealthy(container, history) : history.run?.hasPassedProbe === true
}

/** The addresses by which clients reach a container. */
export const servingAddresses = (
  container: ContainerInspect | undefined,
  gateway: string,
): string[] => {
  if (!container) return []
  const routed = Object.values(addressesOf(container)).flatMap(({ ipv4, ipv6 }) =>
    ipv6 ? [ipv4, ipv6] : ipv4,
  )
  return routed.length > 0 ? routed : [directAddress(container, gateway) ?? []].flat()
}

/** The addresses by which the host's node reaches it. Undefined until the router leads there. */
export const probeAddresses = (
  container: ContainerInspect | undefined,
  gateway: string,
  routing: Pick<Routing, 'isRouted' | 'probeAddress'>,
): string[] | undefined => {
  const routed = ipv4Addresses(addressesOf(container))
  if (routed.length === 0) return servingAddresses(container, gateway)
  const links = routed.flatMap(
    (ipv4) => (routing.isRouted([ipv4]) && routing.probeAddress(ipv4)) || [],
  )
  return links.length > 0 ? links : undefined
}

/** The node has no way to a container that is only on networks such as macvlan. */
const directAddress = (
  { HostConfig, NetworkSettings }: Pick<ContainerInspect, 'HostConfig' | 'NetworkSettings'>,
  gateway: string,
): string | undefined => {
  if (HostConfig.NetworkMode === 'host') return gateway
  return NetworkSettings.Networks[REPLICA_NETWORK]?.IPAddress || undefined
}
