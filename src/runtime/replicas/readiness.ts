// When a replica may get connections. One with a health check must be healthy; one without must
// accept a connection on one of its ports.
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { joinHostPort } from '../../lib/net.ts'
import { pause } from '../../lib/time.ts'
import { awaitsPostStart } from '../hooks/hook-state.ts'
import { createKeyedJobs } from '../keyed-jobs.ts'
import { ipv4Addresses } from '../networks/held-addresses.ts'
import { addressesOf } from '../networks/replica-addresses.ts'
import type { Routing } from '../networks/replica-networks.ts'
import { type ObservedContainer, runKey } from '../observed-container.ts'
import { isHealthy } from '../reconciler/health-policy.ts'
import { getHistory, type ReconcilerMemory } from '../reconciler/memory.ts'
import { hasSettled } from '../reconciler/task-history.ts'
import { REPLICA_NETWORK } from './replica-container.ts'
import type { Replica } from './rollout.ts'

type PortProbe = {
  container: ObservedContainer
  /** As `host:port`. One answer is enough. */
  addresses: readonly string[]
  /** After this time the container counts as ready anyway. */
  timeoutMs: number
}

/** A large program may need a minute to listen on the ports that its Compose file declares. */
const DECLARED_PORTS_TIMEOUT_MS = 60_000
/** The ports that an image exposes may belong to another program in that image. */
const EXPOSED_PORTS_TIMEOUT_MS = 1_000
const PROBE_INTERVAL_MS = 100
const CONNECT_TIMEOUT_MS = 1_000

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

export const needsPortProbe = (
  { taskId, status, health }: ObservedContainer,
  memory: ReconcilerMemory,
): boolean => status === 'running' && !health && !getHistory(memory, taskId).run?.hasPassedProbe

export const toPortProbe = (
  container: ObservedContainer,
  { spec }: Replica,
  addresses: readonly string[],
): PortProbe => {
  const hasDeclaredPorts = spec.listens.length > 0
  const ports = hasDeclaredPorts ? spec.listens : spec.exposes
  return {
    container,
    addresses: addresses.flatMap((address) => ports.map((port) => joinHostPort(address, port))),
    timeoutMs: hasDeclaredPorts ? DECLARED_PORTS_TIMEOUT_MS : EXPOSED_PORTS_TIMEOUT_MS,
  }
}

export const createPortProbes = ({
  canConnect,
  onReady,
  signal,
}: {
  canConnect(address: string, timeoutMs: number, signal: AbortSignal): Promise<boolean>
  onReady(container: ObservedContainer): void
  signal: AbortSignal
}) => {
  const jobs = createKeyedJobs<PortProbe>(async ({ container, addresses, timeoutMs }, stop) => {
    const deadline = performance.now() + timeoutMs
    while (!stop.aborted) {
      const answers = await Promise.all(
        addresses.map((address) => canConnect(address, CONNECT_TIMEOUT_MS, stop)),
      )
      if (stop.aborted) return
      const hasGivenUp = addresses.length === 0 || performance.now() > deadline
      if (answers.includes(true) || hasGivenUp) return onReady(container)
      await pause(PROBE_INTERVAL_MS, stop)
    }
  }, signal)

  return {
    /** Runs these probes and cancels all others. */
    sync: (probes: readonly PortProbe[]): void =>
      jobs.sync(
        new Map(probes.map((probe) => [`${runKey(probe.container)} ${probe.addresses}`, probe])),
      ),
  }
}
