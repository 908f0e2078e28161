// Up to 1.0.0. Their services share one network, where a one-off
// container gets the names of its service as aliases.
import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { legacyAliases } from '../../runtime/migrations/network/legacy-container.ts'
import { REPLICA_NETWORK } from '../../runtime/replicas/replica-network.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'

export const withSharedNetworkAliases = (
  body: ContainerCreate,
  { project, service, spec }: { project: string; service: string; spec: ServiceSpec },
): ContainerCreate =>
  spec.networking || spec.host.NetworkMode !== undefined
    ? body
    : {
        ...body,
        NetworkingConfig: legacyAliases(REPLICA_NETWORK, project, [service, ...spec.aliases]),
      }
