import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { readFolderKind } from '../../../runtime/volumes/copies/read-folder.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { listProjectMounts } from '../../../spec/compose/project-paths.ts'
import type { OperationContext } from '../../context.ts'
import { managedSource } from '../../mounts/path-facts.ts'
import { PROJECT_LABEL } from '../../volumes/archives/plan-restore.ts'
import { openHostAccess, openVolumeCluster } from '../../volumes/host-access.ts'

/** Whether any host has a volume of the project, or content at one of these paths, as after `down`. */
export const hasLeftData = async (
  project: LoadedProject,
  paths: readonly string[],
  context: OperationContext,
): Promise<boolean> => {
  const cluster = await openVolumeCluster(context)
  const { hosts, volumes = [] } = cluster.placement
  if (volumes.some((each) => each.project === project.name)) return true
  const names = Object.values(project.volumes ?? {}).map(({ name }) => name)
  const sources = listProjectMounts(project)
    .filter(({ source, path = source }) => paths.includes(path))
    .flatMap(({ source, path }) => [source, ...(path ? [managedSource(project.name, path)] : [])])
  for (const { id } of hosts.filter(isHostReachable)) {
    const access = await openHostAccess(cluster, id)
    const found = await access.docker.listVolumes()
    if (
      found.some(
        ({ Name, Labels }) => names.includes(Name) || Labels[PROJECT_LABEL] === project.name,
      )
    )
      return true
    for (const source of new Set(sources))
      if (!['missing', 'empty'].includes(await readFolderKind(access, source, [], context.signal)))
        return true
  }
  return false
}
