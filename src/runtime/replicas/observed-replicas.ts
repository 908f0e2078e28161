import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import type { ContainerEndpoint } from '../../network/topology/topology.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import { awaitsPostStart, findHookFailure } from '../hooks/hook-state.ts'
import type { ImageFetchProgress } from '../images/image-fetcher.ts'
import type { PlannedTask } from '../reconciler/plan-types.ts'
import { joinsCurrentOwners } from '../reconciler/shared-namespaces.ts'
import type { RolloutPlan } from './rollout.ts'

export type ObservedReplica = {
  status: TaskStatus
  /** The version that the status describes, if that is not the one of its container. */
  version?: string
  /** It may get connections, or has completed. */
  isReady: boolean
  /** Its container is about to get the replica's name. */
  awaitsName?: boolean
  /** Its container has run since this agent started. */
  hasRun: boolean
  /** A user starts it again, and wants its dependencies met first. */
  awaitsDependencies?: boolean
  /** Why it will not become ready without help. */
  failure?: string
  container?: ContainerInspect
}

/** The result of one pass over a host's replicas. */
export type ObservedReplicas = {
  rollout: RolloutPlan
  /** By replica id. */
  replicas: ReadonlyMap<string, ObservedReplica>
  /** A description of each image that is being fetched. */
  fetching: readonly string[]
  /** The containers on cluster networks, including those that are about to be created. */
  endpoints: readonly ContainerEndpoint[]
  /** By name: the Docker ids of the cluster networks that exist here and are still needed. */
  networks: ReadonlyMap<string, string>
  /** Why a network cannot be created on this host. */
  networkProblems: readonly string[]
}

/** After this many consecutive failures a replica is not expected to recover by itself. */
const MAX_FAILURES = 3
const PORT_CONFLICT = /port is already allocated|address already in use/i

export const toObservedReplica = (
  result: PlannedTask & { status: TaskStatus },
  {
    container,
    isReady,
    awaitsName = false,
    image,
  }: {
    container: ContainerInspect | undefined
    isReady: boolean
    awaitsName?: boolean
    image: ImageFetchProgress | undefined
  },
): ObservedReplica => {
  const failure = image?.isStuck ? `could not get ${image.description}` : findFailure(result)
  return {
    status: withActualImage(result, container),
    hasRun: hasRun(result),
    isReady: isReady && !isLeftBehind(result),
    ...(awaitsName && { awaitsName }),
    ...(failure !== undefined && { failure }),
    ...(container && { container }),
  }
}

/** A task names the image that it is to run, but its container may be of an older version. */
const withActualImage = (
  { task, decision, status }: PlannedTask & { status: TaskStatus },
  container: ContainerInspect | undefined,
): TaskStatus =>
  container && decision.container?.specHash !== task.desired?.specHash
    ? { ...status, image: container.Config.Image }
    : status

/** It runs in the namespaces of an owner that has stopped, or that is being replaced. */
const isLeftBehind = ({ task, namespaceLoss, decision: { container } }: PlannedTask): boolean =>
  container?.status === 'running' &&
  (namespaceLoss !== undefined || !joinsCurrentOwners(task, container))

/** As in Compose, a replica has started only when its `post_start` hooks have succeeded. */
const hasRun = ({ history, hookRecord, decision: { container } }: PlannedTask): boolean =>
  history.hasStarted &&
  container?.status !== 'created' &&
  !(container && awaitsPostStart(container, hookRecord))

/** Undefined if the replica is running, or may be soon. */
const findFailure = (planned: PlannedTask): string | undefined => {
  const { task, history, decision } = planned
  const { state, container } = decision
  const { reason, failures, image } = history
  if (image.failures > 0) return image.reason
  const blocked = findDependencyFailure(planned)
  if (blocked !== undefined) return blocked
  if (state === 'failed' || failures >= MAX_FAILURES) return reason
  // Retrying does not free a port.
  if (failures > 0 && PORT_CONFLICT.test(reason ?? '')) return reason
  // The health of a container that is about to be replaced says nothing about its successor.
  if (container?.specHash !== task.desired?.specHash) return undefined
  const hookFailure = findHookFailure(planned)
  if (hookFailure) return hookFailure.reason
  if (state !== 'running' || container?.health?.status !== 'unhealthy') return undefined
  const lastLine = container.health.output.split('\n').at(-1)
  return `is unhealthy${lastLine ? `: ${lastLine}` : ''}`
}

/** While the old container of an update runs on, the status does not show that its task waits. */
const findDependencyFailure = ({ task, decision }: PlannedTask): string | undefined => {
  const isOutdated = decision.container?.specHash !== task.desired?.specHash
  if (decision.state !== 'waiting' && !(decision.state === 'running' && isOutdated))
    return undefined
  return task.dependencies.flatMap((each) => (each.type === 'external' && each.failure) || [])[0]
}
