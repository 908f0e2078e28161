// `up --dry-run` observes like `up`, but starts no node, and only notes what it would pull and build.

import { createHostClient } from '../../../connect/api/host-client.ts'
import { findHostNode } from '../../../connect/nodes/find-host.ts'
import { refuseOldHosts, refuseOldNode } from '../../../connect/nodes/refuse-old-hosts.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../../context.ts'
import { awaitCluster } from '../../hosts/await-cluster.ts'
import { HOST_NODE } from '../../hosts/host-node.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'
import { createImageRecorder } from './image-recorder.ts'
import { connectToNoCluster, type UpMeans } from './means.ts'

export const createDryRunMeans = (
  project: LoadedProject,
  engine: Docker,
  context: OperationContext,
): UpMeans => ({ ...createImageRecorder(project, engine), connect: () => connect(engine, context) })

const connect = async (
  docker: Docker,
  { env, signal }: OperationContext,
): Promise<ClusterConnection> => {
  const node = await findHostNode(docker)
  refuseOldNode(node)
  if (node?.State.Running) {
    const host = createHostClient(docker, node.Id, signal)
    const cluster = await awaitCluster(host)
    refuseOldHosts(cluster.hosts)
    return { host, cluster }
  }
  if (node) {
    throw new CommandError('no-node', 'a dry run needs the node of this host, which is stopped', {
      hint: `start it on its machine: docker start ${node.Name.slice(1)}`,
    })
  }
  if (env['PEER'] || (await docker.listVolumes()).some(({ Name }) => Name === HOST_NODE)) {
    throw new CommandError(
      'no-node',
      'a dry run cannot see the cluster that this host would join',
      {
        hint: 'run it on a host of that cluster',
      },
    )
  }
  return connectToNoCluster(docker, signal)
}
