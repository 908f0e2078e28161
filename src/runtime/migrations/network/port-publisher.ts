// Up to 1.0.0. The published ports of the legacy network.
import type { PortMap } from '../../../drivers/docker/container-types.ts'
import { forwardingHelperConfig } from '../../../drivers/docker/helpers/helper-config.ts'
import { stableHash } from '../../../lib/hash.ts'
import { DEFAULT_PLACEMENT, type ServiceSpec } from '../../../spec/service/service-spec.ts'
import { LABEL } from '../../labels.ts'
import type { HostAssignments } from '../../replicas/assignments.ts'
import type { ObservedReplicas } from '../../replicas/observed-replicas.ts'
import { REPLICA_NETWORK } from '../../replicas/replica-network.ts'
import { PORT_PUBLISHER } from '../../replicas/rollout.ts'

type ProjectServices = HostAssignments[string]['services']
type PublisherContext = { image: string; addressOf(project: string, service: string): string }

/** The published ports of a project on this host. */
export type ProjectPorts = {
  /** A hash of the port list. It is equal on all hosts that know the same ports. */
  of: string
  isOpen: boolean
  trouble?: string
  /** By service: each container port with its host port, as `8080` or `127.0.0.1:8080`. */
  at: ReadonlyMap<string, readonly { port: number; at: string }[]>
}

/**
 * Adds to each project one container that publishes the ports of all its legacy services on the
 * host. The kernel forwards connections to the service's address at the node's proxy.
 */
export const withPortPublishers = (
  assignments: HostAssignments,
  context: PublisherContext,
): HostAssignments =>
  Object.fromEntries(
    Object.entries(assignments).map(([project, assigned]) => {
      const spec = toPublisherSpec(project, assigned.services, context)
      const publisher = spec && { [PORT_PUBLISHER]: { spec, numbers: [1] } }
      return [project, { ...assigned, services: { ...assigned.services, ...publisher } }]
    }),
  )

/** The state of the containers that `withPortPublishers` has added, by project. */
export const observePublishedPorts = (
  assignments: HostAssignments,
  observed: ObservedReplicas | undefined,
): Map<string, ProjectPorts> => {
  const byProject = new Map<string, ProjectPorts>()
  for (const [project, { services }] of Object.entries(assignments)) {
    const version = services[PORT_PUBLISHER]?.spec.version
    if (version === undefined) continue
    const replica = observed?.rollout.replicas.find(({ spec }) => spec.version === version)
    const { container, isReady = false, failure } = observed?.replicas.get(replica?.id ?? '') ?? {}
    const isOpen = isReady && container?.Config.Labels[LABEL.spec] === version
    const ports = listPorts(services)
    byProject.set(project, {
      of: stableHash(ports),
      isOpen,
      at: isOpen ? findHostPorts(ports, container.NetworkSettings.Ports) : new Map(),
      ...(!isOpen && failure && { trouble: failure }),
    })
  }
  return byProject
}

const findHostPorts = (
  ports: ReturnType<typeof listPorts>,
  bindings: PortMap,
): ProjectPorts['at'] => {
  const byService = new Map<string, { port: number; at: string }[]>()
  for (const [index, { service, target: port }] of ports.entries()) {
    const hostPorts = (bindings[innerPort(index)] ?? []).map(({ HostIp = '', HostPort = '' }) =>
      ['', '0.0.0.0', '::'].includes(HostIp) ? HostPort : `${HostIp}:${HostPort}`,
    )
    const entries = [...new Set(hostPorts)].map((at) => ({ port, at }))
    byService.set(service, [...(byService.get(service) ?? []), ...entries])
  }
  return byService
}

/**
 * Includes services without replicas: any change recreates the publisher and drops its connections.
 */
const listPorts = (services: ProjectServices) =>
  Object.entries(services).flatMap(([service, { spec, deletion }]) =>
    deletion || spec.networking ? [] : spec.ports.map((port) => ({ service, ...port })),
  )

/**
 * Inside the publisher the ports are numbered from 1, because two services may both use port 80.
 */
const innerPort = (index: number): string => `${index + 1}/tcp`

const toPublisherSpec = (
  project: string,
  services: ProjectServices,
  { image, addressOf }: PublisherContext,
): ServiceSpec | undefined => {
  const ports = listPorts(services)
  if (ports.length === 0) return undefined
  const { HostConfig: host, ...container } = forwardingHelperConfig({
    Image: image,
    Entrypoint: ['/usr/lib/serfnode/open-ports'],
    Cmd: ports.map(
      ({ service, target }, index) => `${index + 1}=${addressOf(project, service)}:${target}`,
    ),
    ExposedPorts: Object.fromEntries(ports.map((_, index) => [innerPort(index), {}])),
    StopSignal: 'SIGKILL',
    HostConfig: {
      NetworkMode: REPLICA_NETWORK,
      PortBindings: Object.fromEntries(
        ports.map(({ published = '', address }, index) => [
          innerPort(index),
          [{ HostPort: published, ...(address !== undefined && { HostIp: address }) }],
        ]),
      ),
      CapAdd: ['NET_RAW'],
      Tmpfs: { '/run': 'size=64k' },
    },
  })
  return {
    image,
    image_id: '',
    image_mark: '',
    placement: DEFAULT_PLACEMENT,
    container,
    host,
    replicas: 1,
    files: [],
    listens: [],
    exposes: [],
    has_udp: false,
    ports: [],
    networks: [],
    aliases: [],
    needs: [],
    restart: { policy: 'always' },
    in_place: true,
    version: stableHash([container, host]),
    container_name: `${project}_ports`,
  }
}
