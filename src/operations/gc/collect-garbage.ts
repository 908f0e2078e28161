import type { Docker } from '../../drivers/docker/client.ts'
import { removeUnusedFileVolumes } from '../../runtime/files/file-volume.ts'
import { type CollectedContainer, collectContainers } from './collect-containers.ts'
import {
  type CollectableVolume,
  findLeftovers,
  removeVolumes,
  toCollectedVolume,
} from './leftover-volumes.ts'
import { findLeftoverSharedVolumes } from './shared-volumes.ts'

type GarbageRequest = {
  cluster: string | undefined
  dryRun: boolean
  onContainer?(container: CollectedContainer): void
  onLeftover?(leftover: CollectableVolume): void
  /** Whether these volumes may be removed with their data. */
  mayRemove(removable: readonly CollectableVolume[]): Promise<boolean>
}

/** Removes what removed nodes have left. In a dry run, `volumes` are those that could be removed. */
export const collectGarbage = async (
  docker: Docker,
  { cluster, dryRun, onContainer, onLeftover, mayRemove }: GarbageRequest,
) => {
  const isSelected = (item: { cluster: string }): boolean =>
    cluster === undefined || item.cluster === cluster
  const containers = await collectContainers(docker, isSelected, dryRun)
  for (const container of containers) onContainer?.(container)
  // These hold only copies of configs and secrets, so nobody is asked.
  if (!dryRun) await removeUnusedFileVolumes(docker, await docker.listVolumes())

  const leftovers = (await findLeftovers(docker)).filter(isSelected)
  // Shared volumes do not record their cluster.
  if (cluster === undefined) leftovers.push(...(await findLeftoverSharedVolumes(docker)))
  for (const leftover of leftovers) onLeftover?.(leftover)
  const removable = leftovers.filter(({ isAwaited }) => !isAwaited)
  const shouldRemove = !dryRun && removable.length > 0 && (await mayRemove(removable))
  const removed = shouldRemove ? await removeVolumes(docker, removable) : []
  return { containers, leftovers, volumes: dryRun ? removable.map(toCollectedVolume) : removed }
}
