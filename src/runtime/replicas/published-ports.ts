import { stableHash } from '../../lib/hash.ts'
import { DEFAULT_PLACEMENT, type ServiceSpec } from '../../spec/service/service-spec.ts'
import { LABEL } from '../labels.ts'
import type { HostAssignments } from './assignments.ts'
import type { ObservedReplicas } from './observed-replicas.ts'
import { REPLICA_NETWORK } from './replica-container.ts'

/** By which the container that opens the ports of a project is known among its services. */
export const PORT_PUBLISHER = ''

/**
 * The projects, each with one container more that opens the ports of all its services on the host. The kernel
 * hands connections on to the address of the service, so nothing of them goes through a program.
 */
export const withPortPublishers = (
  projects: HostAssignments,
  { image, addressOf }: { image: string; addressOf(project: string, service: string): string },
): HostAssignments =>
  Object.fromEntries(
    Object.entries(projects).map(([project, kept]) => {
      const spec = openerOf(project, kept.services, { image, addressOf })
      return [
        project,
        {
          ...kept,
          services: { ...kept.services, ...(spec && { [PORT_PUBLISHER]: { spec, numbers: [1] } }) },
        },
      ]
    }),
  )

/** Also of services without a replica: any change ends the connections to the others. */
const portsOf = (services: HostAssignments[string]['services']) =>
  Object.entries(services).flatMap(([service, { spec, ends }]) =>
    ends ? [] : spec.ports.map((port) => ({ service, ...port })),
  )

/** The ports of a project on this host. `of` is the same on all hosts that know the same ports. */
export type ProjectPorts = {
  of: string
  isOpen: boolean
  trouble?: string
  /** By service: each port with its place on the host. */
  at: ReadonlyMap<string, readonly { port: number; at: string }[]>
}

/** What has come of `withOpenPorts`, by project. */
export const observePublishedPorts = (
  projects: HostAssignments,
  sight: ObservedReplicas | undefined,
): Map<string, ProjectPorts> => {
  const found = new Map<string, ProjectPorts>()
  for (const [project, { services }] of Object.entries(projects)) {
    const version = services[PORT_PUBLISHER]?.spec.version
    if (version === undefined) continue
    const replica = sight?.rollout.replicas.find(({ spec }) => spec.version === version)
    const { container, isReady = false, trouble } = sight?.replicas.get(replica?.id ?? '') ?? {}
    const isOpen = isReady && container?.Config.Labels[LABEL.spec] === version
    const ports = portsOf(services)
    const at = new Map<string, { port: number; at: string }[]>()
    for (const [index, { service, target: port }] of isOpen ? ports.entries() : []) {
      const places = (container?.NetworkSettings.Ports[`${index + 1}/tcp`] ?? []).map(
        ({ HostIp = '', HostPort = '' }) =>
          ['', '0.0.0.0', '::'].includes(HostIp) ? HostPort : `${HostIp}:${HostPort}`,
      )
      at.set(service, [
        ...(at.get(service) ?? []),
        ...[...new Set(places)].map((at) => ({ port, at })),
      ])
    }
    found.set(project, {
      of: stableHash(ports),
      isOpen,
      at,
      ...(!isOpen && trouble && { trouble }),
    })
  }
  return found
}

const openerOf = (
  project: string,
  services: HostAssignments[string]['services'],
  { image, addressOf }: { image: string; addressOf(project: string, service: string): string },
): ServiceSpec | undefined => {
  const ports = portsOf(services)
  if (ports.length === 0) return undefined
  // Two services may both have a port 80.
  const inside = (at: number): string => `${at + 1}/tcp`
  const container = {
    Image: image,
    User: '0:0',
    Entrypoint: ['/usr/lib/serfnode/open-ports'],
    Cmd: ports.map(
      ({ service, target }, at) => `${at + 1}=${addressOf(project, service)}:${target}`,
    ),
    ExposedPorts: Object.fromEntries(ports.map((_, at) => [inside(at), {}])),
    Healthcheck: { Test: ['NONE'] },
    StopSignal: 'SIGKILL',
  }
  const host = {
    NetworkMode: REPLICA_NETWORK,
    PortBindings: Object.fromEntries(
      ports.map(({ published = '', address }, at) => [
        inside(at),
        [{ HostPort: published, ...(address !== undefined && { HostIp: address }) }],
      ]),
    ),
    CapDrop: ['ALL'],
    CapAdd: ['NET_ADMIN', 'NET_RAW'],
    SecurityOpt: ['no-new-privileges'],
    Sysctls: { 'net.ipv4.ip_forward': '1' },
    Tmpfs: { '/run': 'size=64k', '/serfnode': 'size=4k' },
    LogConfig: { Type: 'json-file', Config: { 'max-size': '64k', 'max-file': '1' } },
  }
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
