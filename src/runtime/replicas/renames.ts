// A container that starts beside its predecessor has a temporary name. Once it is ready, the two
// swap: the replica's name then means the new container, while the old one is still draining.
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { RuntimeDocker } from '../docker.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { ignoreNotFound } from '../remove-container.ts'
import { replicaName } from './replica-container.ts'
import { parseReplicaId, type Replica, replicaKey } from './rollout.ts'

/** The container `containerId` gets `name`, after `holderId` has given it up. */
export type NameHandover = {
  replicaId: string
  containerId: string
  name: string
  holderId?: string
}

export const planNameHandovers = (
  replicas: readonly Replica[],
  containers: readonly ObservedContainer[],
  isReady: (container: ObservedContainer) => boolean,
): NameHandover[] =>
  replicas.flatMap((replica) => {
    const name = replicaName(replica)
    const container = containers.find(
      ({ taskId, specHash }) => taskId === replica.id && specHash === replica.spec.version,
    )
    if (replica.intent !== 'run' || !container || container.name === name) return []
    const handover = { replicaId: replica.id, containerId: container.id, name }
    const holder = containers.find((other) => other.name === name)
    if (!holder) return handover
    const isPredecessor = replicaKey(parseReplicaId(holder.taskId)) === replicaKey(replica)
    // A predecessor that does not run has no use for the name, and its successor may never be ready.
    const isDue = isReady(container) || holder.status !== 'running'
    return isPredecessor && isDue ? { ...handover, holderId: holder.id } : []
  })

/** Resolves to whether the container has its name now. */
const handOverName = async (
  docker: Pick<RuntimeDocker, 'renameContainer'>,
  { containerId, name, holderId }: NameHandover,
  log: Logger,
): Promise<boolean> => {
  try {
    if (holderId !== undefined)
      await ignoreNotFound(docker.renameContainer(holderId, `${name}_${holderId.slice(0, 6)}`))
    await docker.renameContainer(containerId, name)
    return true
  } catch (error) {
    log.debug({ error: describeError(error) }, `could not rename a container to ${name}`)
    return false
  }
}

/** Carries out handovers, and knows which ones a replica has to wait for before it counts as ready. */
export const createNameKeeper = (docker: Pick<RuntimeDocker, 'renameContainer'>, log: Logger) => {
  /** The containers whose last rename failed. An update does not wait for those. */
  let failedIds: ReadonlySet<string> = new Set()
  return {
    isAwaited: ({ containerId }: NameHandover): boolean => !failedIds.has(containerId),
    /** Resolves to whether the next pass will see a difference. */
    handOver: async (handovers: readonly NameHandover[]): Promise<boolean> => {
      const before = failedIds
      const failed = new Set<string>()
      for (const handover of handovers)
        if (!(await handOverName(docker, handover, log))) failed.add(handover.containerId)
      failedIds = failed
      return handovers.some(({ containerId: id }) => !(before.has(id) && failed.has(id)))
    },
  }
}
