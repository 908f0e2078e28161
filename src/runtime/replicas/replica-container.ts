import type { ContainerConfig, HostConfig } from '../../drivers/docker/container-types.ts'
import { updateOrder } from '../../spec/service/service-spec.ts'
import type { LocalImageNames } from '../images/find-image.ts'
import { LABEL } from '../labels.ts'
import type { DesiredContainer } from '../reconciler/task.ts'
import { type Replica, type ReplicaSlot, replicaId } from './rollout.ts'

/** The network that all replicas of a host share. */
export const REPLICA_NETWORK = 'serfnode'

/**
 * The volume scope of replicas. It does not depend on the name of the host's node, which can
 * change.
 */
export const HOST_VOLUME_SCOPE = 'serfnode-host'

/** `shop-web-1`, or the service's `container_name`. */
export const replicaName = ({
  project,
  service,
  number,
  spec,
}: ReplicaSlot & { spec: { container_name?: string } }): string =>
  spec.container_name ?? `${project}-${service}-${number}`

export type ReplicaEnvironment = {
  /** The DNS server of the replicas, which is the host's node. */
  dns: string
  /** The default for a service without `logging`. */
  logConfig: HostConfig['LogConfig']
  /** The names of the existing replica containers. */
  takenNames: ReadonlySet<string>
  images: LocalImageNames
}

export const replicaContainer = (
  replica: Replica,
  { dns, logConfig, takenNames, images }: ReplicaEnvironment,
): DesiredContainer => {
  const { project, service, number, spec } = replica
  const { host, container } = spec
  const usesReplicaNetwork = host.NetworkMode === undefined
  const name = replicaName(replica)
  const networkConfig: HostConfig = {
    NetworkMode: REPLICA_NETWORK,
    Dns: [dns],
    DnsSearch: [`${project}.serf`, 'serf', ...(host.DnsSearch ?? [])],
    // With ndots:0, musl (Alpine) does not apply the search domains to a name without a dot.
    DnsOptions: host.DnsOptions?.some((option) => option.startsWith('ndots:'))
      ? host.DnsOptions
      : ['ndots:1', ...(host.DnsOptions ?? [])],
  }
  const body: ContainerConfig & { HostConfig: HostConfig } = {
    ...container,
    Image: images.get(spec.version) ?? spec.image,
    Labels: {
      ...container.Labels,
      // Editors and other tools group containers by these labels.
      'com.docker.compose.project': project,
      'com.docker.compose.service': service,
      'com.docker.compose.container-number': String(number),
      'com.docker.compose.oneoff': 'False',
      [LABEL.replica]: replicaId(replica, spec),
      [LABEL.spec]: spec.version,
    },
    HostConfig: {
      ...(logConfig && { LogConfig: logConfig }),
      ...host,
      ...(usesReplicaNetwork && networkConfig),
      RestartPolicy: { Name: 'no' },
    },
  }
  return {
    // The container that it replaces keeps the name until it is removed.
    name:
      takenNames.has(name) && updateOrder(spec) === 'start-first'
        ? `${name}_${spec.version.slice(0, 6)}`
        : name,
    body: {
      ...body,
      ...(usesReplicaNetwork &&
        spec.has_udp && {
          NetworkingConfig: {
            EndpointsConfig: { [REPLICA_NETWORK]: { Aliases: [`${service}.${project}.serf`] } },
          },
        }),
    },
    specHash: spec.version,
    warnings: [],
    networks: spec.networks,
  }
}
