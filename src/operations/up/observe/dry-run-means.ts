// `up --dry-run`: runs the checks and conversions of `up`, and asks the node what it would do.

import { createHostClient } from '../../../connect/api/host-client.ts'
import { findHostNode } from '../../../connect/nodes/find-host.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../../context.ts'
import { awaitCluster } from '../../hosts/await-cluster.ts'
import { HOST_NODE } from '../../hosts/host-node.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'
import { requireHistory } from '../../releases/read-releases.ts'
import type { UpOptions } from '../options.ts'
import { NO_CLUSTER, readPlan, type UpPlan } from '../plan/list-changes.ts'
import { selectUpServices } from '../up-project.ts'
import { createImageRecorder } from './image-recorder.ts'
import { resolveUp } from './observe-up.ts'

/** Throws what `up` would throw before it changes anything. */
export const planUp = async (
  project: LoadedProject,
  options: UpOptions,
  context: OperationContext,
): Promise<UpPlan> => {
  const engine = await context.docker()
  const recorder = createImageRecorder(project, engine)
  const resolved = await resolveUp(project, selectUpServices(project, options), options, context, {
    docker: async () => recorder.docker,
    supplier: recorder.supplier,
    connect: () => connect(engine, context),
    progress: createProgress(context.err),
  })
  return (await readPlan(project, resolved, options, recorder.steps())).plan
}

/** Unlike `up`, it neither starts nor upgrades a node. */
const connect = async (
  docker: Docker,
  { env, signal }: OperationContext,
): Promise<ClusterConnection> => {
  const node = await findHostNode(docker)
  if (node?.State.Running) {
    const host = createHostClient(docker, node.Id, signal)
    const cluster = await awaitCluster(host)
    requireHistory(cluster, 'cannot do a dry run')
    return { host, cluster }
  }
  if (node) {
    throw new CommandError('no-node', 'a dry run needs the node of this host, which is stopped', {
      hint: `start it: docker start ${node.Name.slice(1)}`,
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
  const host = { ...createHostClient(docker, '', signal), services: async () => [] }
  return { host, cluster: NO_CLUSTER }
}
