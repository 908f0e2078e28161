// What a node does when it learns that its host was removed from the cluster.
import { describeError } from '../lib/errors.ts'
import type { Logger } from '../lib/log.ts'
import type { HostStore } from '../runtime/replicas/host-store.ts'
import { isRemovedHost, REMOVED_HOST_MESSAGE, successorId } from '../scheduler/host-removal.ts'
import type { ClusterView } from '../scheduler/view.ts'
import type { ProblemReporter } from './environment.ts'

type RemovalWatcherOptions = {
  /** Leaves the cluster. */
  leave(): Promise<void>
  /** Starts the host's part of the node again, which then reads its id anew. */
  reopen(): void
  onProblem: ProblemReporter
  /** The node has started without saved state, so a user has just added it. */
  isNew: boolean
  store: Pick<HostStore, 'change'>
  log: Logger
}

/** Returns the function to call with each view. It says whether to act on that view. */
export const createRemovalWatcher = (options: RemovalWatcherOptions) => {
  const { isNew, store, log } = options
  let hasActed = false

  /** The id came from a Docker network that the removed host left behind. */
  const rejoin = async (removedId: string): Promise<void> => {
    await store.change({ id: successorId(removedId) })
    options.reopen()
  }

  const stayOut = async (): Promise<void> => {
    log.warn({}, REMOVED_HOST_MESSAGE)
    options.onProblem('removed', REMOVED_HOST_MESSAGE)
    await options.leave()
  }

  const act = async (removedId: string): Promise<void> => {
    hasActed = true
    try {
      await (isNew ? rejoin(removedId) : stayOut())
    } catch (error) {
      log.error({ error: describeError(error) }, 'could not act on the removal of this host')
      hasActed = false
    }
  }

  return ({ self, state }: ClusterView): boolean => {
    if (!isRemovedHost(state, self)) return true
    if (!hasActed) void act(self)
    return !isNew
  }
}
