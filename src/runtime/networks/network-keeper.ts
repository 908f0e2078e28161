// Keeps this host's Docker networks as `planNetworks` decides. Each step runs in the background, so
// that it overlaps the work on containers.

import { hasCause } from '../../drivers/docker/causes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, monotonicNow } from '../../lib/time.ts'
import type { HostFault } from '../../spec/task/host-fault.ts'
import { findHostFault } from '../health/find-host-fault.ts'
import { ignoreNotFound } from '../remove-container.ts'
import type { HostAssignments } from '../replicas/assignments.ts'
import { type DesiredNetwork, desiredNetworks } from './desired-networks.ts'
import {
  type EngineNetworks,
  isOurs,
  type NetworkPlan,
  type NetworkStep,
  planNetworks,
  type StartBlocker,
  sharesAddresses,
} from './plan-networks.ts'

export type NetworkKeeperOptions = {
  docker: Pick<
    Docker,
    'listNetworks' | 'createNetwork' | 'removeNetwork' | 'listContainers' | 'events'
  >
  /** Requests another pass. */
  wake(): void
  log: Logger
  signal: AbortSignal
}

export type NetworkObservation = EngineNetworks & {
  /** The networks whose step was running at the time, so that this may not show its result. */
  busy: ReadonlySet<string>
}

export type NetworkState = Omit<NetworkPlan, 'steps'> & {
  /** For those of `pending` that the engine has refused. */
  hostFaults?: ReadonlyMap<string, HostFault | undefined>

  /** When a failed step is due again. */
  wakeAt: number
}

type StepFailure = {
  reason: string
  hostFault: HostFault | undefined
  count: number
  retryAt: number
}

const RETRY = { firstMs: 500, maxMs: 10_000 }
const NOTHING: NetworkObservation = { networks: [], containers: [], busy: new Set() }

export const createNetworkKeeper = ({ docker, wake, log, signal }: NetworkKeeperOptions) => {
  const running = new Set<string>()
  /** By `stepKey`. */
  const failures = new Map<string, StepFailure>()
  /** Until the first look, an earlier agent may have left some. */
  let mayOwnNetworks = true
  let isWatching = false

  /** A network that was removed or left may be what a failed step has been waiting for. */
  const onNetworkEvent = (): void => {
    for (const failure of failures.values()) failure.retryAt = 0
    wake()
  }

  const watch = (): void => {
    if (isWatching) return
    isWatching = true
    void wakeOnDockerEvent({ docker, event: 'network', wake: { now: onNetworkEvent }, log, signal })
  }

  const execute = async (step: NetworkStep, engine: EngineNetworks): Promise<void> => {
    running.add(step.name)
    try {
      if (step.type === 'create') await docker.createNetwork(step.name, step.desired.options)
      else await ignoreNotFound(docker.removeNetwork(step.id))
      failures.delete(stepKey(step))
      log.info({}, `${step.type}d the network ${step.name}`)
    } catch (error) {
      const count = failures.get(stepKey(step))?.count ?? 0
      const reason =
        step.type === 'create' ? explainCreate(error, step.desired, engine) : describeError(error)
      const retryAt = monotonicNow() + backoffMs(count, RETRY)
      failures.set(stepKey(step), {
        reason,
        hostFault: findHostFault(error),
        count: count + 1,
        retryAt,
      })
      if (count === 0 && !signal.aborted) log.warn({ error: reason }, 'a network failed; retrying')
    } finally {
      running.delete(step.name)
      wake()
    }
  }

  return {
    /** Costs no engine call on a host that has no such networks and needs none. */
    async observe(assignments: HostAssignments): Promise<NetworkObservation> {
      const isNeeded = usesNetworks(assignments) || running.size > 0
      if (!isNeeded && !mayOwnNetworks) return NOTHING
      const busy = new Set(running)
      const [networks, containers] = await Promise.all([
        docker.listNetworks(),
        docker.listContainers({ all: true }),
      ])
      mayOwnNetworks = isNeeded || networks.some(isOurs)
      if (mayOwnNetworks) watch()
      return { networks, containers, busy }
    },

    /** Starts the steps that are due. */
    reconcile(
      assignments: HostAssignments,
      observation: NetworkObservation,
      findStartBlocker: (replicaId: string) => StartBlocker | undefined,
    ): NetworkState {
      const { steps, ...plan } = planNetworks(
        desiredNetworks(assignments),
        observation,
        (project) => Object.hasOwn(assignments, project),
        findStartBlocker,
      )
      const keys = new Set(steps.map(stepKey))
      for (const key of failures.keys()) if (!keys.has(key)) failures.delete(key)
      const hostFaults = new Map<string, HostFault | undefined>()
      let wakeAt = Number.POSITIVE_INFINITY
      for (const step of steps) {
        const failure = failures.get(stepKey(step))
        // A removal may fail once because a container is just leaving.
        const isReported = failure && (step.type === 'create' || failure.count > 2)
        const waiting = step.type === 'create' ? step.name : step.successor
        if (isReported && waiting) {
          plan.pending.set(waiting, failure.reason)
          hostFaults.set(waiting, failure.hostFault)
        }
        if (running.has(step.name) || observation.busy.has(step.name)) continue
        if (failure && failure.retryAt > monotonicNow()) wakeAt = Math.min(wakeAt, failure.retryAt)
        else void execute(step, observation)
      }
      return { ...plan, hostFaults, wakeAt }
    },
  }
}

const usesNetworks = (assignments: HostAssignments): boolean =>
  Object.values(assignments).some(({ services }) =>
    Object.values(services).some(({ spec }) => spec.networking?.attachments.length),
  )

const stepKey = (step: NetworkStep): string =>
  step.type === 'create' ? `${step.name} ${step.desired.configHash}` : step.id

export const explainCreate = (
  error: unknown,
  desired: DesiredNetwork,
  engine: EngineNetworks,
): string => {
  const reason = describeError(error)
  if (!isDockerError(error) || error.facts['status'] === undefined) return reason
  const other = engine.networks.find((network) => sharesAddresses(network, desired))
  if (other)
    return `${reason}; the network ${other.Name} has these addresses: remove it, or choose another subnet under ipam`
  return hasCause(error, 'subnet-in-use')
    ? `Docker holds the subnet of ${desired.name} for a network that it does not list, as after a power cut while it created one; choose other addresses with x-serfnode.subnet_pool or ipam, and repeat up`
    : `${reason}; check the network's driver, driver_opts and ipam in the Compose file`
}
