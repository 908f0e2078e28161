// Finds out when a replica without a health check accepts connections.
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { createKeyedJobs } from '../../lib/keyed-jobs.ts'
import { joinHostPort } from '../../lib/net.ts'
import { replicaKey } from '../../lib/replica-key.ts'
import { pollUntil } from '../../lib/time.ts'
import { type ObservedContainer, runKey } from '../observed-container.ts'
import { getHistory, type ReconcilerMemory } from '../reconciler/memory.ts'
import type { ReconcilerHandle } from '../reconciler/reconciler.ts'
import { probeAddresses } from './readiness.ts'
import type { ReplicaReport } from './replica-report.ts'
import type { Replica } from './rollout.ts'
import type { SuperviseReplicasOptions } from './supervise-options.ts'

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

type ProbeInput = {
  containers: readonly ObservedContainer[]
  /** By replica id. */
  replicas: ReadonlyMap<string, Replica>
  /** By container id. */
  inspects: ReadonlyMap<string, ContainerInspect>
}

export const createPortProbes = (
  options: SuperviseReplicasOptions,
  { memory, onProbeSuccess }: ReconcilerHandle,
) => {
  const { canConnect, gateway, routing, signal } = options
  const probedAgain = new Set<string>()

  const jobs = createKeyedJobs<PortProbe>(async ({ container, addresses, timeoutMs }, stop) => {
    const isListening = async (): Promise<boolean> => {
      const answers = addresses.map((address) => canConnect(address, CONNECT_TIMEOUT_MS, stop))
      return (await Promise.all(answers)).includes(true) || addresses.length === 0
    }
    // A container that never listens counts as ready when the time is up.
    await pollUntil(isListening, { timeoutMs, intervalMs: PROBE_INTERVAL_MS, signal: stop })
    if (!stop.aborted) onProbeSuccess(container)
  }, signal)

  return {
    /** Whether the container was ready under the previous node, and its probe has not ended. */
    isProbedAgain: (containerId: string): boolean => probedAgain.has(containerId),
    /** Probes the containers that need it, and cancels all other probes. */
    sync: ({ containers, replicas, inspects }: ProbeInput): void => {
      const probes = new Map<string, PortProbe>()
      probedAgain.clear()
      for (const container of containers) {
        const replica = replicas.get(container.taskId)
        if (!replica || !needsPortProbe(container, memory)) continue
        const isTracked = getHistory(memory, container.taskId).run?.key === runKey(container)
        const hasPassedBefore = wasReady(container, options.savedReports?.get(replicaKey(replica)))
        // A new node may replace the router, so only a restarted agent can rely on an earlier probe.
        if (isTracked && hasPassedBefore && options.isAgentRestart) {
          onProbeSuccess(container)
          continue
        }
        if (hasPassedBefore) probedAgain.add(container.id)
        const addresses = probeAddresses(inspects.get(container.id), gateway, routing)
        const probe = addresses && toPortProbe(container, replica, addresses)
        if (probe) probes.set(`${runKey(container)} ${probe.addresses}`, probe)
      }
      jobs.sync(probes)
    },
  }
}

const needsPortProbe = (
  { taskId, status, health }: ObservedContainer,
  memory: ReconcilerMemory,
): boolean => status === 'running' && !health && !getHistory(memory, taskId).run?.hasPassedProbe

/** Whether the report says that this run of the container is ready. */
const wasReady = ({ startedAt }: ObservedContainer, report: ReplicaReport | undefined): boolean =>
  report?.isReady === true && report.status.since === new Date(startedAt).toISOString()

const toPortProbe = (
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
