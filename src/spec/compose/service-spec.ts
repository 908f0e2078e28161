// Converts a Compose service to the ServiceSpec that hosts store and run. `version` hashes
// everything that goes into a container, so any change to those fields recreates users' containers.

import type { ContainerConfig, HostConfig } from '../../drivers/docker/container-types.ts'
import { stableHash } from '../../lib/hash.ts'
import { isCopyUseless } from '../container/file-targets.ts'
import { toEngineConfig } from '../keys/table.ts'
import type { ReplicaFile, ServicePort, ServiceSpec } from '../service/service-spec.ts'
import { toDependencies, withJobSettings } from './dependencies.ts'
import { type HookImages, hooksFingerprint, toServiceHooks } from './hooks.ts'
import type { ComposeMount, ComposePort, ComposeProject, ComposeService } from './model.ts'
import { toMounts } from './mounts.ts'
import { partitionPolicy, toPlacement } from './placement.ts'
import { toRestartPolicy, withUnhealthyRestarts } from './restart-policy.ts'
import { toVersionedForm } from './versioned-form.ts'

/** What the engine reports about a service's image. */
export type ServiceImageInfo = {
  id: string
  mark: string
  /** Absent if the image does not come from a registry. */
  digest?: string
  arch: string
  /** The platform that the user chose. Its `arch` differs only if the name holds several platforms. */
  platform?: { name: string; arch: string }
  /** The names of the variables that the image sets. */
  variables?: readonly string[]
  /** The paths that the image declares as volumes. */
  volumes: readonly string[]
  /** The ports that the image exposes, such as `80/tcp`. */
  ports: readonly string[]
}

/** What the file only refers to. */
type ServiceInputs = {
  image: ServiceImageInfo
  files: readonly ReplicaFile[]
  hookImages?: HookImages
}

/** Builds what a host needs to run the replicas of the service `name`. */
export const toServiceSpec = (
  project: ComposeProject,
  name: string,
  { image, files, hookImages = new Map() }: ServiceInputs,
): ServiceSpec => {
  const service = project.services[name] ?? {}
  const { volumes = [], ports: published = [] } = service
  const body = toContainerFields(project, name, service, files)
  const versioned = toContainerFields(
    project,
    name,
    toVersionedForm(service, image.variables ?? []),
    files,
  )
  const { container, host, networks } = body
  const direct = directPorts(service, host)
  const ports = published.filter((port) => !direct.includes(port))
  const hasUdp =
    host.NetworkMode === undefined &&
    (direct.length > 0 || declaredPorts(container).some((port) => port.endsWith('/udp')))
  // Image volumes that hold no data: a node's /serfnode, and any path that the service mounts over.
  const ignoredVolumes = [
    '/serfnode',
    ...Object.keys(host.Tmpfs ?? {}),
    ...volumes.map(({ target }) => target),
  ]
  const { arch } = image.platform ?? image
  const imageHasData = image.volumes.some((path) => !ignoredVolumes.includes(path))
  const hooks = toServiceHooks(service, hookImages)
  // Each is absent for most services, whose version so stays what earlier releases computed.
  const versionedExtras = [
    ...(arch === image.arch ? [] : [arch]),
    ...(hooks ? [hooksFingerprint(hooks)] : []),
    ...(files.some(({ path }) => isCopyUseless(host, path)) ? ['file mounts'] : []),
  ]
  const spec = withJobSettings(project, name, {
    ...body,
    ...(hooks && { hooks }),
    image_id: image.id,
    image_mark: image.mark,
    ...(image.digest !== undefined && { image_digest: image.digest }),
    ...(image.platform && { image_platform: image.platform.name }),
    version: stableHash([versioned, image.mark, ...versionedExtras]),
    placement: toPlacement(project, name, {
      arch: image.digest === undefined || image.platform ? arch : undefined,
      networks: networks.map((network) => network.name),
      imageHasData,
      hasUdp,
    }),
    replicas: replicaCount(service),
    listens: [
      ...new Set([...tcpPorts(declaredPorts(container)), ...ports.map(({ target }) => target)]),
    ],
    exposes: tcpPorts(image.ports),
    has_udp: hasUdp,
    ports: ports.map(toServicePort),
    networks,
    aliases: findAliases(project, name),
    needs: toDependencies(service),
    restart: toRestartPolicy(service),
    in_place:
      direct.length > 0 ||
      imageHasData ||
      partitionPolicy(project, service) === 'majority' ||
      host.NetworkMode !== undefined ||
      volumes.some(mayWrite) ||
      service.volumes_from !== undefined ||
      service.deploy?.update_config?.order === 'stop-first',
  })
  return withUnhealthyRestarts(project, name, spec)
}

/** The fields of a spec that go into its containers. */
const toContainerFields = (
  project: ComposeProject,
  name: string,
  service: ComposeService,
  files: readonly ReplicaFile[],
): Pick<ServiceSpec, 'image' | 'container' | 'host' | 'container_name' | 'files' | 'networks'> => {
  const { image = `${project.name}-${name}`, container_name } = service
  const { config, host } = toEngineConfig(service)
  const direct = directPorts(service, host)
  return {
    image,
    container: { ...config, Image: image },
    host: {
      ...host,
      ...toMounts(project, service),
      ...(direct.length > 0 && { PortBindings: toPortBindings(direct) }),
    },
    ...(container_name && { container_name }),
    files,
    networks: externalNetworks(project, service),
  }
}

export const replicaCount = ({ deploy, scale }: ComposeService): number =>
  deploy?.replicas ?? scale ?? 1

/**
 * The ports that Docker publishes, for a single container. The proxy carries only TCP, and cannot
 * reach a container with its own network mode.
 */
const directPorts = ({ ports = [] }: ComposeService, { NetworkMode }: HostConfig): ComposePort[] =>
  ports.filter(({ protocol }) => NetworkMode !== undefined || protocol !== 'tcp')

const toPortBindings = (ports: readonly ComposePort[]): NonNullable<HostConfig['PortBindings']> => {
  const bindings: Record<string, { HostIp?: string; HostPort?: string }[]> = {}
  for (const { target, protocol, published = '', host_ip } of ports) {
    const key = `${target}/${protocol}`
    const binding = { HostPort: published, ...(host_ip && { HostIp: host_ip }) }
    bindings[key] = [...(bindings[key] ?? []), binding]
  }
  return bindings
}

const toServicePort = ({ target, published, host_ip }: ComposePort): ServicePort => ({
  target,
  ...(published !== undefined && { published }),
  ...(host_ip !== undefined && { address: host_ip }),
})

const declaredPorts = (container: Pick<ContainerConfig, 'ExposedPorts'>): string[] =>
  Object.keys(container.ExposedPorts ?? {})

const tcpPorts = (names: readonly string[]): number[] =>
  names.flatMap((port) => Number(/^(\d+)\/tcp$/.exec(port)?.[1]) || [])

/** Two containers that write to the same mount at once may corrupt it. */
const mayWrite = ({ type, read_only }: ComposeMount): boolean =>
  (type === 'bind' || type === 'volume') && !read_only

/** The networks marked `external`, with the service's aliases on each. */
const externalNetworks = (
  project: ComposeProject,
  { networks = {} }: ComposeService,
): ServiceSpec['networks'] =>
  Object.entries(networks).flatMap(([key, options]) => {
    const network = project.networks?.[key]
    return network?.external ? { name: network.name, aliases: options?.aliases ?? [] } : []
  })

/** Other names of a service, from its `networks` and from the `links` of other services. */
export const findAliases = ({ services }: ComposeProject, name: string): string[] => {
  const networkAliases = Object.values(services[name]?.networks ?? {}).flatMap(
    (options) => options?.aliases ?? [],
  )
  const linkAliases = Object.values(services).flatMap(({ links = [] }) =>
    links.flatMap((link) => {
      const [target, alias] = link.split(':')
      return target === name && alias ? [alias] : []
    }),
  )
  return [...new Set([...networkAliases, ...linkAliases])].filter((alias) => alias !== name)
}
