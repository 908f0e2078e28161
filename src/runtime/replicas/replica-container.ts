import type {
  ContainerCreate,
  ContainerInspect,
  HostConfig,
  PortMap,
} from '../../drivers/docker/container-types.ts'
import type { ReplicaSlot } from '../../lib/replica-key.ts'
import { updateOrder } from '../../spec/service/service-spec.ts'
import { toFilesToWrite } from '../files/container-files.ts'
import { toHookLabel } from '../hooks/hook-label.ts'
import type { LocalImageNames } from '../images/find-image.ts'
import { HOST_NODE, LABEL, swarmTaskSlot } from '../labels.ts'
import { legacyHostConfig, legacyUdpAlias } from '../migrations/network/legacy-container.ts'
import { withReplicatedMounts } from '../mounts/replicated-mounts.ts'
import { resolveMounts } from '../mounts/resolve-mounts.ts'
import { replicaPortBindings } from '../ports/port-bindings.ts'
import type { DesiredContainer } from '../reconciler/task.ts'
import { type Replica, replicaId } from './rollout.ts'

/** The volume scope of replicas, also if the host's node has another name. */
export const HOST_VOLUME_SCOPE = HOST_NODE

export const volumeScopeOf = (node: ContainerInspect): string =>
  swarmTaskSlot(node.Config.Labels) ?? HOST_VOLUME_SCOPE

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
  environment: ReplicaEnvironment,
): DesiredContainer => {
  const { project, service, number, spec } = replica
  const name = replicaName(replica)
  const body = withPorts(
    serviceContainerBody(replica, environment),
    replicaPortBindings(spec, number),
  )
  return {
    // The container that it replaces keeps the name until this one is ready.
    name:
      environment.takenNames.has(name) && updateOrder(spec) === 'start-first'
        ? `${name}_${spec.version.slice(0, 6)}`
        : name,
    body: {
      ...body,
      Labels: {
        ...body.Labels,
        'com.docker.compose.container-number': String(number),
        'com.docker.compose.oneoff': 'False',
        [LABEL.replica]: replicaId(replica, spec),
        [LABEL.spec]: spec.version,
        ...toHookLabel(spec.hooks),
      },
      ...legacyUdpAlias(project, service, spec),
    },
    specHash: spec.version,
    warnings: [],
    files: async () => toFilesToWrite(spec.files),
    ...(!spec.networking && { networks: spec.networks }),
  }
}

const withPorts = (body: ContainerCreate, bindings: PortMap): ContainerCreate => {
  const ports = Object.keys(bindings)
  if (ports.length === 0) return body
  return {
    ...body,
    ExposedPorts: { ...body.ExposedPorts, ...Object.fromEntries(ports.map((port) => [port, {}])) },
    HostConfig: {
      ...body.HostConfig,
      PortBindings: { ...body.HostConfig?.PortBindings, ...bindings },
    },
  }
}

/** What the replicas of a service and its one-off containers have in common. */
export const serviceContainerBody = (
  { project, service, spec }: Pick<Replica, 'project' | 'service' | 'spec'>,
  { dns, logConfig, images }: Omit<ReplicaEnvironment, 'takenNames'>,
): ContainerCreate => {
  const { container } = spec
  return {
    ...container,
    Image: images.get(spec.version) ?? spec.image,
    ...(spec.image_platform !== undefined && { Platform: spec.image_platform }),
    Labels: {
      ...container.Labels,
      // Editors and other tools group containers by these labels.
      'com.docker.compose.project': project,
      'com.docker.compose.service': service,
    },
    HostConfig: {
      ...(logConfig && { LogConfig: logConfig }),
      ...withReplicatedMounts(resolveMounts(spec, images), spec),
      ...legacyHostConfig(project, spec, dns),
      RestartPolicy: { Name: 'no' },
    },
  }
}
