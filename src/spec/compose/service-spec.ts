// Converts a normalized Compose service to the ServiceSpec that hosts store and run. `version`
// hashes everything that goes into a container, so any change to those fields recreates users'
// containers.

import type {
  ContainerConfig,
  HostConfig,
  MountSpec,
} from '../../drivers/docker/container-types.ts'
import { stableHash } from '../../lib/hash.ts'
import type {
  ReplicaFile,
  ServiceDependency,
  ServicePort,
  ServiceSpec,
} from '../service/service-spec.ts'
import {
  asEntries,
  asList,
  asMapping,
  asNumber,
  asString,
  asStringMap,
  type ComposeMapping,
  type ComposeValue,
  getPath,
  isMapping,
} from './compose-value.ts'
import { partitionPolicy, toPlacement } from './placement.ts'
import type { ComposeProject } from './project.ts'
import { toRestartPolicy } from './restart-policy.ts'
import { SERVICE_KEYS } from './service-keys.ts'

/** What the engine reports about a service's image. */
export type ServiceImageInfo = {
  id: string
  mark: string
  /** Absent if the image does not come from a registry. */
  digest?: string
  arch: string
  /** The platform that the user chose. Its `arch` differs only if the name holds several platforms. */
  platform?: { name: string; arch: string }
  /** The paths that the image declares as volumes. */
  volumes: readonly string[]
  /** The ports that the image exposes, such as `80/tcp`. */
  ports: readonly string[]
}

/** Builds what a host needs to run the replicas of the service `name`. */
export const toServiceSpec = (
  project: ComposeProject,
  name: string,
  { image, files }: { image: ServiceImageInfo; files: readonly ReplicaFile[] },
): ServiceSpec => {
  const service = asMapping(project.services[name])
  const fragments = SERVICE_KEYS.flatMap(({ key, convert }) => {
    const value = getPath(service, key)
    return value === undefined || !convert ? [] : convert(value)
  })
  const hostOptions: HostConfig = Object.assign({}, ...fragments.map(({ host }) => host))
  const container: Omit<ContainerConfig, 'Image'> = Object.assign(
    {},
    ...fragments.map(({ config }) => config),
  )
  const mounts = toMounts(project, service)
  const published = asList(service['ports']).filter(isMapping)
  // The proxy cannot reach a container with its own network mode, so Docker publishes its ports.
  const isProxied = hostOptions.NetworkMode === undefined
  const direct = isProxied ? published.filter(isDirect) : published
  const host: HostConfig = {
    ...hostOptions,
    ...mounts,
    ...(direct.length > 0 && { PortBindings: toPortBindings(direct) }),
  }
  const ref = asString(service['image']) || `${project.name}-${name}`
  const containerName = asString(service['container_name'])
  const networks = externalNetworks(project, service)
  const body = {
    image: ref,
    container: { ...container, Image: ref },
    host,
    ...(containerName !== '' && { container_name: containerName }),
    files,
    networks,
  }
  const ports = published.filter((port) => !direct.includes(port))
  const hasUdp =
    isProxied &&
    (direct.length > 0 || declaredPorts(container).some((port) => port.endsWith('/udp')))
  // Image volumes that hold no data: a node's /serfnode, and any path that the service mounts over.
  const ignoredVolumes = [
    '/serfnode',
    ...Object.keys(host.Tmpfs ?? {}),
    ...asList(service['volumes']).map((mount) => asString(getPath(mount, 'target'))),
  ]
  const { arch } = image.platform ?? image
  const imageHasData = image.volumes.some((path) => !ignoredVolumes.includes(path))
  return {
    ...body,
    image_id: image.id,
    image_mark: image.mark,
    ...(image.digest !== undefined && { image_digest: image.digest }),
    ...(image.platform && { image_platform: image.platform.name }),
    version: stableHash([body, image.mark, ...(arch === image.arch ? [] : [arch])]),
    placement: toPlacement(project, name, {
      volumes: (mounts.Mounts ?? []).flatMap(
        ({ Type, Source }) => (Type === 'volume' && Source) || [],
      ),
      arch: image.digest === undefined || image.platform ? arch : undefined,
      networks: networks.map((network) => network.name),
      imageHasData,
      hasUdp,
    }),
    replicas: replicaCount(service),
    listens: [
      ...new Set([
        ...tcpPorts(declaredPorts(container)),
        ...ports.map((port) => Number(port['target'])),
      ]),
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
      asList(service['volumes']).some(mayWrite) ||
      asList(service['volumes_from']).length > 0 ||
      asString(getPath(service, 'deploy.update_config.order')) === 'stop-first',
  }
}

const replicaCount = (service: ComposeMapping): number => {
  const count = getPath(service, 'deploy.replicas') ?? service['scale']
  return count === undefined ? 1 : Number(count)
}

/** HAProxy carries only TCP, so Docker publishes other ports directly, for a single container. */
const isDirect = ({ protocol }: ComposeMapping): boolean => protocol !== 'tcp'

const toPortBindings = (
  ports: readonly ComposeMapping[],
): NonNullable<HostConfig['PortBindings']> => {
  const bindings: Record<string, { HostIp?: string; HostPort?: string }[]> = {}
  for (const { target, protocol, published, host_ip } of ports) {
    const key = `${asString(target)}/${asString(protocol)}`
    const binding = { HostPort: asString(published), ...(host_ip && { HostIp: asString(host_ip) }) }
    bindings[key] = [...(bindings[key] ?? []), binding]
  }
  return bindings
}

const toServicePort = ({ target, published, host_ip }: ComposeMapping): ServicePort => ({
  target: Number(target),
  ...(published !== undefined && { published: asString(published) }),
  ...(host_ip !== undefined && { address: asString(host_ip) }),
})

const declaredPorts = (container: Pick<ContainerConfig, 'ExposedPorts'>): string[] =>
  Object.keys(container.ExposedPorts ?? {})

const tcpPorts = (names: readonly string[]): number[] =>
  names.flatMap((port) => Number(/^(\d+)\/tcp$/.exec(port)?.[1]) || [])

/** Two containers that write to the same mount at once may corrupt it. */
const mayWrite = (mount: ComposeValue): boolean =>
  isMapping(mount) && mount['type'] !== 'tmpfs' && mount['read_only'] !== true

/** The networks marked `external`, with the service's aliases on each. */
const externalNetworks = (
  project: ComposeProject,
  service: ComposeMapping,
): ServiceSpec['networks'] =>
  asEntries(service['networks']).flatMap(([key, options]) => {
    const network = asMapping(asMapping(project['networks'])[key])
    if (network['external'] === undefined) return []
    const aliases = asList(asMapping(options)['aliases']).map(asString)
    return { name: asString(network['name']) || key, aliases }
  })

/** Other names of a service, from its `networks` and from the `links` of other services. */
const findAliases = (project: ComposeProject, name: string): string[] => {
  const networkAliases = asEntries(asMapping(project.services[name])['networks']).flatMap(
    ([, options]) => asList(asMapping(options)['aliases']).map(asString),
  )
  const linkAliases = asEntries(project.services).flatMap(([, other]) =>
    asList(asMapping(other)['links']).flatMap((link) => {
      const [target, alias] = asString(link).split(':')
      return target === name && alias ? [alias] : []
    }),
  )
  return [...new Set([...networkAliases, ...linkAliases])].filter((alias) => alias !== name)
}

const toDependencies = (service: ComposeMapping): ServiceDependency[] =>
  asEntries(service['depends_on']).map(([other, options]) => ({
    service: other,
    condition: asString(asMapping(options)['condition']) as ServiceDependency['condition'],
  }))

/**
 * Docker creates a missing host directory only for `Binds`, so bind mounts with `create_host_path`
 * go there and the rest into `Mounts`. Each named volume carries the options needed to create it.
 */
const toMounts = (
  project: ComposeProject,
  service: ComposeMapping,
): Pick<HostConfig, 'Binds' | 'Mounts' | 'VolumesFrom'> => {
  const mounts = asList(service['volumes']).filter(isMapping)
  const needsBindSyntax = (mount: ComposeMapping) =>
    mount['type'] === 'bind' && asMapping(mount['bind'])['create_host_path'] === true
  const volumesFrom = asList(service['volumes_from']).map((reference) => {
    const [first = '', ...rest] = asString(reference).split(':')
    if (first === 'container') return rest.join(':')
    return [`${project.name}-${first}-1`, ...rest].join(':')
  })
  return {
    Binds: mounts.filter(needsBindSyntax).map(({ source, target, read_only, bind }) => {
      const { propagation, selinux } = asMapping(bind)
      const options = [read_only ? 'ro' : '', asString(selinux), asString(propagation)].filter(
        Boolean,
      )
      return [asString(source), asString(target), options.join(',')].filter(Boolean).join(':')
    }),
    Mounts: mounts
      .filter((mount) => !needsBindSyntax(mount))
      .map((mount) => toMountSpec(project, mount)),
    ...(volumesFrom.length > 0 && { VolumesFrom: volumesFrom }),
  }
}

const toMountSpec = (project: ComposeProject, mount: ComposeMapping): MountSpec => {
  const type = asString(mount['type']) as MountSpec['Type']
  const source = asString(mount['source'])
  const volume = asMapping(asMapping(project['volumes'])[source])
  const { nocopy, subpath } = asMapping(mount['volume'])
  const { size, mode } = asMapping(mount['tmpfs'])
  const propagation = asString(asMapping(mount['bind'])['propagation'])
  return {
    Type: type,
    Target: asString(mount['target']),
    ...(mount['read_only'] === true && { ReadOnly: true }),
    ...(type === 'bind' && {
      Source: source,
      ...(propagation !== '' && { BindOptions: { Propagation: propagation } }),
    }),
    ...(type === 'tmpfs' && {
      TmpfsOptions: {
        ...(size !== undefined && { SizeBytes: asNumber(size) }),
        ...(mode !== undefined && { Mode: asNumber(mode) }),
      },
    }),
    ...(type === 'volume' &&
      source !== '' && {
        Source: asString(volume['name']) || source,
        VolumeOptions: {
          ...(nocopy === true && { NoCopy: true }),
          ...(subpath !== undefined && { Subpath: asString(subpath) }),
          ...(volume['external'] === undefined &&
            volumeCreateOptions(project.name, source, volume)),
        },
      }),
  }
}

/** The labels and driver that Docker uses if it has to create the volume. */
const volumeCreateOptions = (
  project: string,
  key: string,
  { driver, driver_opts, labels }: ComposeMapping,
): MountSpec['VolumeOptions'] => ({
  Labels: {
    ...asStringMap(labels),
    'com.docker.compose.project': project,
    'com.docker.compose.volume': key,
  },
  ...((driver !== undefined || driver_opts !== undefined) && {
    DriverConfig: {
      Name: asString(driver) || 'local',
      Options: asStringMap(driver_opts),
    },
  }),
})
