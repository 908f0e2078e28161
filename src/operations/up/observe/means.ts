// All that the observation of `up` changes, it changes through these. A dry run has its own.

import { createHostClient } from '../../../connect/api/host-client.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { refuseOldHosts } from '../../../connect/nodes/refuse-old-hosts.ts'
import type { ContainerSummary, Docker } from '../../../drivers/docker/client.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import type { Progress } from '../../../lib/terminal/progress.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import type { OperationContext } from '../../context.ts'
import { awaitCluster } from '../../hosts/await-cluster.ts'
import { ensureHostNode } from '../../hosts/host-node.ts'
import { describeOutdatedHosts } from '../../hosts/host-versions.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'
import type { ImageSupplier } from '../../images/project-images.ts'
import type { ImageStep } from './image-recorder.ts'
import { NO_CLUSTER } from './read-preview.ts'

export type UpMeans = {
  docker: Docker
  connect(containers: readonly ContainerSummary[]): Promise<ClusterConnection>
  supplier?: ImageSupplier
  /** The images that were not really pulled or built. */
  listPendingImages(): readonly ImageStep[]
}

export type ObserveDeps = UpMeans & { progress: Progress; context: OperationContext }

/** They start or upgrade the host's node if need be, and pull and build. */
export const createRealMeans = (
  docker: Docker,
  progress: Progress,
  context: OperationContext,
): UpMeans => ({
  docker,
  listPendingImages: () => [],
  connect: async (containers) => {
    const node = await ensureHostNode(docker, context, progress, [...containers])
    const host = createHostClient(docker, node.Id, context.signal)
    const cluster = await awaitCluster(host)
    refuseOldHosts(cluster.hosts)
    const outdated = describeOutdatedHosts(cluster.hosts, commandPrefix(context))
    if (outdated) {
      progress.done()
      warn(context.err, printable(outdated))
    }
    return { host, cluster }
  },
})

/** For a host without a node, where only the engine answers. */
export const connectToNoCluster = (docker: Docker, signal: AbortSignal): ClusterConnection => ({
  host: { ...createHostClient(docker, '', signal), services: async () => [] },
  cluster: NO_CLUSTER,
})
