import type { Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { SILENT_LOG } from '../../lib/log.ts'
import { findOrphans, type Orphan, removeOrphans } from '../../runtime/children/orphans.ts'
import { findOrphanedHelpers, removeOrphanedHelper } from './orphaned-helpers.ts'

/** A container in the output of `gc --json`. */
export type CollectedContainer = {
  container: string
  /** The node and child that it belonged to; a helper container has neither. */
  node?: string
  child?: string
  state: string
  removed: boolean
  error?: string
}

const toCollectedContainer = ({
  name,
  node,
  child,
  state,
}: Orphan): Omit<CollectedContainer, 'removed'> => ({
  container: name,
  node,
  child,
  state,
})

export const collectContainers = async (
  docker: Docker,
  isSelected: (item: { cluster: string }) => boolean,
  dryRun: boolean,
): Promise<CollectedContainer[]> => {
  // Skip orphans that another process is about to remove.
  const orphans = (await findOrphans(docker)).filter(
    (orphan) => isSelected(orphan) && !orphan.isBeingRemoved,
  )
  const helpers = (await findOrphanedHelpers(docker, Date.now() / 1000)).filter(isSelected)
  const failures = dryRun ? [] : await removeOrphans(docker, orphans, SILENT_LOG)
  const errors = new Map(failures.map(({ orphan, error }) => [orphan.id, describeError(error)]))
  return [
    ...orphans.map((orphan) => {
      const error = errors.get(orphan.id)
      const removed = !dryRun && error === undefined
      return { ...toCollectedContainer(orphan), removed, ...(error !== undefined && { error }) }
    }),
    ...(await Promise.all(helpers.map((helper) => removeOrphanedHelper(docker, helper, dryRun)))),
  ]
}
