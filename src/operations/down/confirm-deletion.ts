import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { findClusterIdentity } from '../../spec/compose/cluster-name.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import { nameOfHost } from '../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { OperationContext } from '../context.ts'
import { confirm } from '../streams/confirm.ts'
import { selectVolumes, type VolumeScope, withRecordedVolumes } from '../volumes/project-volumes.ts'

/**
 * Lists what `down -v` deletes from a named cluster, and throws CommandError unless the
 * user agrees. `engines` are by host id.
 */
export const confirmDeletion = async (
  scope: VolumeScope,
  placement: PlacementView,
  engines: ReadonlyMap<string, Docker>,
  context: OperationContext,
): Promise<void> => {
  const cluster = findClusterIdentity(placement.hosts)
  if (!cluster) return
  const recorded = withRecordedVolumes(scope, placement.volumes)
  const perHost = [...engines].map(async ([id, docker]) =>
    selectVolumes(await docker.listVolumes(), recorded).map(({ name }) => {
      const copy = parseCopyName(name)
      return `  ${copy?.volume ?? name}${copy ? ', standby copy' : ''} on ${nameOfHost(placement, id)}`
    }),
  )
  const lines = [...new Set((await Promise.all(perHost)).flat())].sort()
  if (lines.length === 0) return
  for (const line of [`this deletes the data of ${scope.project} for good:`, ...lines])
    context.err.line(line)
  const answer = await confirm(`Delete these volumes from the cluster ${cluster.name}?`, context)
  if (answer) return
  throw new CommandError('failed', 'nothing was stopped or deleted', {
    ...(answer === undefined && { hint: 'there is no terminal to ask on; to confirm, add: --yes' }),
  })
}
