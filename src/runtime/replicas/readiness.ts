import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { joinHostPort } from '../../lib/net.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { isHealthy } from '../reconciler/health-policy.ts'
import { getHistory, type ReconcilerMemory } from '../reconciler/memory.ts'
import { hasSettled } from '../reconciler/task-history.ts'
import type { Listening } from './port-checks.ts'
import { REPLICA_NETWORK } from './replica-container.ts'
import type { Replica } from './rollout.ts'

/** A large program may take a minute until it listens where its file says. */
const SURE_MS = 60_000
/** The ports of an image may be those of another program in it. */
const EXPOSED_MS = 1_000

/**
 * Whether a container may get connections, or has done its work. One without a health check was asked at its
 * ports first.
 */
export const isReady = (
  container: ObservedContainer,
  memory: ReconcilerMemory,
  now: number,
): boolean => {
  const history = getHistory(memory, container.child)
  const end = memory.ends.get(container.id)
  if (end?.finishedAt === container.finishedAt) return end.state === 'done'
  if (container.status !== 'running' || !hasSettled(history, now)) return false
  if (container.health) return isHealthy(container, history)
  return history.run?.isChecked === true
}

/** Where the programs of a container are reached from the host's node; undefined: nowhere. */
export const containerAddress = (
  { HostConfig, NetworkSettings }: Pick<ContainerInspect, 'HostConfig' | 'NetworkSettings'>,
  gateway: string,
): string | undefined => {
  if (HostConfig.NetworkMode === 'host') return gateway
  return NetworkSettings.Networks[REPLICA_NETWORK]?.IPAddress || undefined
}

/** Containers that run and have no health check, each with the places where it should answer. */
export const placesToCheck = (
  replicas: readonly Replica[],
  {
    containers,
    memory,
    inspectOf,
    gateway,
  }: {
    containers: readonly ObservedContainer[]
    memory: ReconcilerMemory
    inspectOf: ReadonlyMap<string, ContainerInspect>
    gateway: string
  },
): Listening[] =>
  containers.flatMap((container): Listening[] => {
    const { id, child, startedAt, status, health } = container
    const replica = replicas.find((one) => one.id === child)
    const inspect = inspectOf.get(id)
    const isChecked = getHistory(memory, child).run?.isChecked
    if (!replica || !inspect || status !== 'running' || health || isChecked) return []
    const address = containerAddress(inspect, gateway)
    const { listens, exposes } = replica.spec
    const isSure = listens.length > 0
    const ports = address === undefined ? [] : isSure ? listens : exposes
    const places = ports.map((port) => joinHostPort(address ?? '', port))
    return [{ id, child, startedAt, places, mostMs: isSure ? SURE_MS : EXPOSED_MS }]
  })
