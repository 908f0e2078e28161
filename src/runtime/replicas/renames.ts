// A container that starts beside its predecessor has a temporary name. Once it is ready, the two
// swap: the replica's name then means the new container, while the old one is still draining.
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { replicaKey, replicaKeyOfId } from '../../lib/replica-key.ts'
import type { RuntimeDocker } from '../docker.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { ignoreNotFound } from '../remove-container.ts'
import { replicaName } from './replica-container.ts'
import type { Replica } from './rollout.ts'

/** The container `containerId` gets `name`, after `predecessorId` has given it up. */
export type Rename = {
  replicaId: string
  containerId: string
  name: string
  predecessorId?: string
}

export const planRenames = (
  replicas: readonly Replica[],
  containers: readonly ObservedContainer[],
  isReady: (container: ObservedContainer) => boolean,
): Rename[] =>
  replicas.flatMap((replica) => {
    const name = replicaName(replica)
    const container = containers.find(
      ({ taskId, specHash }) => taskId === replica.id && specHash === replica.spec.version,
    )
    if (replica.intent !== 'run' || !container || container.name === name) return []
    const rename = { replicaId: replica.id, containerId: container.id, name }
    const namesake = containers.find((other) => other.name === name)
    if (!namesake) return rename
    const isPredecessor = replicaKeyOfId(namesake.taskId) === replicaKey(replica)
    // A predecessor that does not run has no use for the name, and its successor may never be ready.
    const isDue = isReady(container) || namesake.status !== 'running'
    return isPredecessor && isDue ? { ...rename, predecessorId: namesake.id } : []
  })

/** Resolves to whether the container has its name now. */
const applyRename = async (
  docker: Pick<RuntimeDocker, 'renameContainer'>,
  { containerId, name, predecessorId }: Rename,
  log: Logger,
): Promise<boolean> => {
  try {
    if (predecessorId !== undefined)
      await ignoreNotFound(
        docker.renameContainer(predecessorId, `${name}_${predecessorId.slice(0, 6)}`),
      )
    await docker.renameContainer(containerId, name)
    return true
  } catch (error) {
    log.debug({ error: describeError(error) }, `could not rename a container to ${name}`)
    return false
  }
}

/** Carries out renames, and knows which ones a replica has to wait for before it counts as ready. */
export const createNameKeeper = (docker: Pick<RuntimeDocker, 'renameContainer'>, log: Logger) => {
  /** The containers whose last rename failed. An update does not wait for those. */
  let failedIds: ReadonlySet<string> = new Set()
  return {
    isAwaited: ({ containerId }: Rename): boolean => !failedIds.has(containerId),
    /** Resolves to whether the next pass will see a difference. */
    apply: async (renames: readonly Rename[]): Promise<boolean> => {
      const before = failedIds
      const failed = new Set<string>()
      for (const rename of renames)
        if (!(await applyRename(docker, rename, log))) failed.add(rename.containerId)
      failedIds = failed
      return renames.some(({ containerId: id }) => !(before.has(id) && failed.has(id)))
    },
  }
}
