import { CommandError } from '../../../lib/command-error.ts'
import { toServiceKey } from '../../../lib/replica-key.ts'
import { writeOutput } from '../../../lib/write-output.ts'
import { parseReplicaCopy } from '../../../spec/service/replicated-volumes.ts'
import { currentProjectName } from '../../containers/replicas.ts'
import type { OperationContext, StreamingContext } from '../../context.ts'
import { openVolumeCluster } from '../host-access.ts'
import { refuseReplicaCopy } from '../replicated/refuse-replica-copy.ts'
import { listClusterVolumes, matchVolumes, requireVolume } from '../volume-listing.ts'
import { withProgress } from './archive-files.ts'
import { exportReplicated } from './export-replicated.ts'
import { exportSets } from './export-sets.ts'
import { exportVolume } from './export-volume.ts'
import type { ExportRequest } from './require-omissions.ts'
import { selectServices } from './select-services.ts'
import { requireWholeTar } from './tar-reader.ts'

/** Writes a consistent archive of a volume, project or service to `output`, or for `-` to standard output. */
export const exportArchive = async (
  request: ExportRequest,
  context: StreamingContext,
): Promise<void> => {
  const { output = '-' } = request
  if (output === '-' && context.out.isTty)
    throw new CommandError('usage', 'an archive is not for a terminal', {
      hint: 'give --output FILE, or redirect it',
    })
  const archive = await chooseArchive(request, context)
  await writeOutput(
    withProgress(requireWholeTar(archive), 'exported', context),
    output,
    context,
    0o600,
  )
}

const chooseArchive = async (request: ExportRequest, context: OperationContext) => {
  const { name, on } = request
  refuseReplicaCopy(name, (volume) => `export ${volume} instead`)
  const cluster = await openVolumeCluster(context)
  const { volumes = [] } = cluster.placement
  if (volumes.some((each) => parseReplicaCopy(each.name)?.volume === name))
    return exportReplicated(cluster, request, context)
  if (on !== undefined || matchVolumes(cluster, await listClusterVolumes(cluster), name).length > 0)
    return exportVolume(cluster, await requireVolume(cluster, name, on), context)
  const known = [
    ...volumes.map(({ project, service }) => toServiceKey(project, service)),
    ...(await cluster.local.services()).map((each) => toServiceKey(each.project, each.name)),
  ]
  const services = selectServices(known, name, await currentProjectName({}, context))
  if (services.length > 0) return exportSets(cluster, services, request, context)
  throw new CommandError(
    'not-found',
    `there is no volume ${name}, and no such project or service`,
    {
      hint: [{ text: 'to list them', command: 'serfnode volume ls' }],
    },
  )
}
