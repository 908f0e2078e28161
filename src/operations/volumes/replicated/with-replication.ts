// Where `up` meets replicated volumes. Their module is loaded only if the cluster has one, or the file asks for one.

import type { UpPreview } from '../../../connect/api/routes.ts'
import { listReplicatedVolumes } from '../../../spec/compose/replicated-volumes.ts'
import { parseReplicaCopy } from '../../../spec/service/replicated-volumes.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'
import type { UpRequest } from '../../up/request.ts'
import type { Replication } from './observe-replication.ts'

export type ReplicatedRequest = UpRequest & {
  /** Absent unless a volume is replicated, or is to be. The request then has the services that keep it. */
  replication?: Replication
}

export const withReplication = async <Request extends ReplicatedRequest & { compose: unknown }>(
  request: Request,
  connection: ClusterConnection,
  readStored: () => Promise<UpPreview | undefined>,
): Promise<Request> => {
  const { hosts, volumes = [] } = connection.cluster
  const hasKey = hosts.length > 1 && listReplicatedVolumes(request.project).length > 0
  // An `up` that was interrupted may have moved the files into a first copy, which has no record yet.
  const mayBeBegun =
    hosts.length > 1 &&
    Object.values(request.narrowed.volumes ?? {}).some(
      ({ name }) => !volumes.some((each) => each.name === name && each.state === 'used'),
    )
  const known = [...volumes, ...((mayBeBegun && (await readStored())?.volume_hosts) || [])]
  if (!hasKey && !known.some(({ name }) => parseReplicaCopy(name))) return request
  const { observeReplication } = await import('./observe-replication.ts')
  return { ...request, ...(await observeReplication(request, connection)) }
}

/** The services that end before a volume changes its form. */
export const listReplaced = ({ replication }: Pick<ReplicatedRequest, 'replication'>): string[] =>
  replication?.changes.flatMap(({ removed }) => removed) ?? []
