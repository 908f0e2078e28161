// What a replica's networks must offer before its container is created, and before it starts.

import type { ContainerInspect, ContainerSummary } from '../../drivers/docker/container-types.ts'
import type { HostFault } from '../../spec/task/host-fault.ts'
import { findHostFault } from '../health/find-host-fault.ts'
import { LABEL } from '../labels.ts'
import type { TaskDependency } from '../reconciler/task.ts'
import { ipv4Addresses, occupiedAddresses } from './held-addresses.ts'
import type { ContainerAddresses } from './leases.ts'
import type { NetworkState } from './network-keeper.ts'
import { isAttached } from './plan-networks.ts'
import { addressesOf, type NetworkedReplica, reportedAddresses } from './replica-addresses.ts'

export type RouterReadiness = {
  /** Whether the configuration in effect knows all these IPv4 addresses of one local endpoint. */
  isRouted(addresses: readonly string[]): boolean
  /** Whether it runs and has taken a configuration, even if only in part. */
  isConfigured(): boolean
  /** Why the latest configuration is not in effect. */
  problem(): string | undefined
}

export type GateInput = Pick<
  NetworkState,
  'pending' | 'hostFaults' | 'awaitsRouter' | 'evicted'
> & {
  /** All containers of the engine. */
  containers: readonly ContainerSummary[]
  /** The ids of the containers that must be replaced because of their networks. */
  stale: ReadonlySet<string>
  now: number
}

/** What a replica waits for until the router knows it. */
export const THE_ROUTER = 'the router'

/** The router may report a problem that is passing, or that has nothing to do with this replica. */
const ROUTER_PROBLEM_GRACE_MS = 10_000
const ROUTER_TIMEOUT_MS = 60_000

/** Returns a function that says, for each pass, what each replica waits for. */
export const createStartGate = (router: RouterReadiness) => {
  /** By replica id. */
  let unroutedSince = new Map<string, number>()
  let problemSince: number | undefined

  return (replicas: readonly NetworkedReplica[], input: GateInput) => {
    const { now } = input
    const waits = new Map<string, number>()
    const problem = router.problem()
    problemSince = problem === undefined ? undefined : (problemSince ?? now)

    /** A slow router is no failure yet, so the time before its problem does not count as grace. */
    const deadlineOf = (since: number): number =>
      Math.min(
        since + ROUTER_TIMEOUT_MS,
        Math.max(since, problemSince ?? Number.POSITIVE_INFINITY) + ROUTER_PROBLEM_GRACE_MS,
      )

    const waitForRouter = ({ id }: NetworkedReplica, blocks: TaskDependency['blocks']) => {
      const since = unroutedSince.get(id) ?? now
      waits.set(id, since)
      const isOverdue = now >= deadlineOf(since)
      const failure = `the router of its host is not ready: ${problem ?? "see that host's warnings"}`
      return isOverdue
        ? waitFor(THE_ROUTER, blocks, failure, findHostFault(problem) ?? 'network')
        : waitFor(THE_ROUTER, blocks)
    }

    const awaitRouter = (replica: NetworkedReplica): TaskDependency[] => {
      const { addresses, blocks } = addressesToRoute(replica, input.stale)
      const ipv4 = ipv4Addresses(addresses)
      if (ipv4.length === 0) return []
      if (router.isRouted(ipv4)) return awaitFreeAddresses(replica, ipv4, input.containers)
      return [waitForRouter(replica, blocks)]
    }

    const dependencies = new Map(
      replicas.map((replica) => {
        const missing = awaitNetworks(replica, input)
        const attachments = (replica.lease && replica.spec.networking?.attachments) ?? []
        if (attachments.some(({ network }) => input.awaitsRouter.has(network.name)))
          missing.push(waitForRouter(replica, 'every-start'))
        return [replica.id, missing.length > 0 ? missing : awaitRouter(replica)]
      }),
    )
    unroutedSince = waits
    const deadlines = [...waits.values()].map(deadlineOf).filter((at) => at > now)
    return { dependencies, wakeAt: Math.min(...deadlines) }
  }
}

const waitFor = (
  description: string,
  blocks: TaskDependency['blocks'],
  failure?: string,
  hostFault?: HostFault,
): TaskDependency => ({
  type: 'external',
  description,
  blocks,
  ...(failure && { failure }),
  ...(hostFault && { hostFault }),
})

/** Each of its networks must exist as desired, and have an address for it. */
const awaitNetworks = (
  { spec, lease, containers }: NetworkedReplica,
  { pending, hostFaults, evicted }: GateInput,
): TaskDependency[] => {
  const attachments = (lease && spec.networking?.attachments) ?? []
  const missing = attachments.flatMap(({ network: { name, scope } }) => {
    const { isUnusable, problem } = lease?.networks[name] ?? {}
    if (isUnusable) return waitFor(`network ${name}`, 'every-start', problem)
    if (pending.has(name))
      return waitFor(`network ${name}`, 'every-start', pending.get(name), hostFaults?.get(name))
    if (scope === 'host' || lease?.addresses[name]) return []
    return waitFor(`an address on network ${name}`, 'every-start', problem)
  })
  return missing.length === 0 && containers.some(({ Id }) => evicted.has(Id))
    ? [waitFor('its previous container to leave its network', 'every-start')]
    : missing
}

/**
 * A program that started before the router knew it would find none of its peers' names. A running
 * container is not even replaced until its successor could start. The router never learns an
 * address that the container has lost, nor that of a stopped container that is to be replaced.
 */
const addressesToRoute = (
  replica: NetworkedReplica,
  stale: ReadonlySet<string>,
): { addresses: ContainerAddresses; blocks: TaskDependency['blocks'] } => {
  const { containers, lease, spec } = replica
  const isOutdated = ({ Id, Config }: ContainerInspect): boolean =>
    lease !== undefined && (stale.has(Id) || Config.Labels[LABEL.spec] !== spec.version)
  const running = containers.find(({ State }) => State.Running)
  if (lease && running && isOutdated(running) && ipv4Addresses(lease.addresses).length > 0) {
    const routable = Object.entries(reportedAddresses(replica, running)).filter(
      ([name, { ipv4 }]) =>
        lease.addresses[name] && !lease.networks[name]?.lostAddresses?.includes(ipv4),
    )
    return { addresses: Object.fromEntries(routable), blocks: 'every-start' }
  }
  const next = containers.find((each) => !each.State.Running && !isOutdated(each))
  return { addresses: addressesOf(next), blocks: 'start' }
}

/** A container that is being removed may still have the address that a service has taken over. */
const awaitFreeAddresses = (
  { id }: NetworkedReplica,
  addresses: readonly string[],
  containers: readonly ContainerSummary[],
): TaskDependency[] =>
  containers
    .filter((other) => isAttached(other) && (other.Labels[LABEL.replica] ?? id) !== id)
    .flatMap(({ Names, Labels, NetworkSettings }) => {
      const taken = occupiedAddresses(Labels, NetworkSettings.Networks)
      const address = addresses.find((ipv4) => taken.includes(ipv4))
      return address ? waitFor(`${Names[0]?.slice(1)} to release ${address}`, 'start') : []
    })
