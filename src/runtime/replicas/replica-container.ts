import type { ContainerConfig, HostConfig } from '../../drivers/docker/container-types.ts'
import type { DesiredContainer } from '../children/child-container.ts'
import type { LocalImageNames } from '../images/find-image.ts'
import { LABEL } from '../labels.ts'
import { type Replica, type ReplicaSlot, replicaId } from './rollout.ts'

/** The network that all replicas of a host share. */
export const REPLICA_NETWORK = 'serfnode'

/** Whose the volumes are that replicas leave, whatever the node of the host is called at that time. */
export const HOST_VOLUME_SCOPE = 'serfnode-host'

/** `shop-web-1`, or the name that the file gives. */
export const replicaName = ({
  project,
  service,
  number,
  spec,
}: ReplicaSlot & { spec: { container_name?: string } }): string =>
  spec.container_name ?? `${project}-${service}-${number}`

export type ReplicaEnvironment = {
  /** Where replicas ask for names: the host's node. */
  dns: string
  /** For a service that says nothing about its logs. */
  logConfig: HostConfig['LogConfig']
  /** Names of containers that are taken. */
  taken: ReadonlySet<string>
  images: LocalImageNames
}

/** The container of a replica as the engine gets it. */
export const replicaContainer = (
  replica: Replica,
  { dns, logConfig, taken, images }: ReplicaEnvironment,
): DesiredContainer => {
  const { project, service, number, spec } = replica
  const { host, container } = spec
  const hasNames = host.NetworkMode === undefined
  const name = replicaName(replica)
  const ofNames: HostConfig = {
    NetworkMode: REPLICA_NETWORK,
    Dns: [dns],
    DnsSearch: [`${project}.serf`, 'serf', ...(host.DnsSearch ?? [])],
    // With none, programs of Alpine look for names without a dot nowhere but at the root.
    DnsOptions: host.DnsOptions?.some((one) => one.startsWith('ndots:'))
      ? host.DnsOptions
      : ['ndots:1', ...(host.DnsOptions ?? [])],
  }
  const body: ContainerConfig & { HostConfig: HostConfig } = {
    ...container,
    Image: images.get(spec.version) ?? spec.image,
    Labels: {
      ...container.Labels,
      // By these, editors and other tools know what belongs together.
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
      ...(hasNames && ofNames),
      RestartPolicy: { Name: 'no' },
    },
  }
  return {
    // The one that it takes the place of has the name until it is gone.
    name: taken.has(name) && !spec.in_place ? `${name}_${spec.version.slice(0, 6)}` : name,
    body: {
      ...body,
      ...(hasNames &&
        spec.has_udp && {
          NetworkingConfig: {
            EndpointsConfig: { [REPLICA_NETWORK]: { Aliases: [`${service}.${project}.serf`] } },
          },
        }),
    },
    spec: spec.version,
    warnings: [],
    networks: spec.networks,
  }
}
