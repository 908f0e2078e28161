// Gives the request of an `up` the services of its replicated volumes.

import { uniq } from 'es-toolkit'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { listVolumeKeys } from '../../../spec/compose/standby.ts'
import { copyService, mountService } from '../../../spec/service/replicated-volumes.ts'
import { readDeployedSpecs } from '../../backup/deployed-specs.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'
import { readPreview } from '../../project/read-preview.ts'
import { narrowProject } from '../../up/guards/selection.ts'
import { findOrphans } from '../../up/orphans.ts'
import type { UpRequest } from '../../up/request.ts'
import { withKeepers } from './keeper-services.ts'
import { planReplication, type ReplicationPlan } from './plan-replication.ts'

export type Replication = ReplicationPlan & {
  /** For the project with the overrides of `run`. */
  extend(project: LoadedProject): LoadedProject
}

export const observeReplication = async (
  request: UpRequest & { compose: unknown },
  connection: ClusterConnection,
): Promise<
  Pick<UpRequest, 'project' | 'selected' | 'narrowed' | 'options'> & { replication: Replication }
> => {
  const { options, selected, compose } = request
  const [deployed, preview] = await Promise.all([
    readDeployedSpecs(connection.host),
    readPreview(connection, request.project.name),
  ])
  const plan = planReplication({
    ...request,
    selected: [
      ...selected,
      ...(options.removeOrphans
        ? findOrphans(request.project, preview?.deployed?.services ?? [])
        : []),
    ],
    mayChange: options.oneOff === undefined && options.recreate !== false && !compose,
    cluster: connection.cluster,
    deployed,
    holders: new Map(preview?.volume_hosts?.map(({ name, hosts }) => [name, hosts])),
  })
  const extend = (written: LoadedProject): LoadedProject => withKeepers(written, plan.accesses)
  const project = extend(request.project)
  // Even with `--no-deps`, since no user could start without them.
  const keepers = [...selected, options.oneOff ?? '']
    .flatMap((name) => listVolumeKeys(project.services[name] ?? {}))
    .flatMap((key) => (plan.accesses.has(key) ? [copyService(key), mountService(key)] : []))
  const all = uniq([...selected, ...keepers])
  return {
    project,
    selected: all,
    narrowed: narrowProject(project, all, options.oneOff),
    options: options.oneOff === undefined ? options : { ...options, services: all },
    replication: { ...plan, extend },
  }
}
