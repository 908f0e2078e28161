// What the cluster knows about a project's images, as far as this command can reach it.

import type { ApiBody } from '../../api/schema/components.ts'
import type { HostClient } from '../../connect/api/host-client.ts'
import { connectHostEngine, isHostReachable } from '../../connect/engine/host-engines.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { imageNameKey } from '../../spec/service/image-identity.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { ImageUse } from './service-images.ts'

export type DeployedImageView = ApiBody<'DeployedImages'>['images'][number]

export type ClusterConnection = { host: HostClient; cluster: PlacementView }

export type ClusterImages = {
  /** Of all hosts. Undefined if no image is used. */
  architectures: readonly string[] | undefined
  /** The image that `up` last deployed under the name, from any host. */
  findDeployed(use: Pick<ImageUse, 'ref' | 'platform'>): DeployedImageView | undefined
  otherEngines: readonly Docker[]
  hasUnreachableHost: boolean
}

/** Without `connection`, this engine is all there is. */
export const readClusterImages = async (
  uses: readonly ImageUse[],
  docker: Pick<Docker, 'version'>,
  connection: ClusterConnection | undefined,
): Promise<ClusterImages> => {
  if (!connection) {
    const architectures = [(await docker.version()).Arch]
    return {
      architectures,
      findDeployed: () => undefined,
      otherEngines: [],
      hasUnreachableHost: false,
    }
  }
  const { host, cluster } = connection
  const names = [...new Set(uses.map(({ ref }) => ref))]
  const answer =
    names.length > 0 && cluster.hosts.length > 0
      ? await host.post('/v1/images/resolve', { names })
      : undefined
  const others = cluster.hosts.filter(({ id }) => id !== cluster.self)
  return {
    architectures: answer?.architectures,
    findDeployed: ({ ref, platform }) =>
      answer?.images.find(
        ({ image, image_platform }) =>
          imageNameKey(image, image_platform) === imageNameKey(ref, platform),
      ),
    otherEngines: others.filter(isHostReachable).map((other) => connectHostEngine(host, other)),
    hasUnreachableHost: others.some((other) => !isHostReachable(other) && !other.left),
  }
}

/** Stands for the cluster of a host that has no node yet. */
export const NO_CLUSTER: PlacementView = { self: '', hosts: [], replicas: [], notices: [] }
