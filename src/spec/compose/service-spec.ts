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
  asString,
  type ComposeMapping,
  type ComposeValue,
  getPath,
  isMapping,
} from './compose-value.ts'
import { partitionPolicy, toPlacement } from './placement.ts'
import type { ComposeProject } from './project.ts'
import { toRestartPolicy } from './restart-policy.ts'
import { asNumber, SERVICE_KEYS } from './service-keys.ts'

/** What the engine knows of a service's image. */
export type ServiceImageInfo = {
  id: string
  mark: string
  /** Absent: it is from no registry. */
  digest?: string
  arch: string
  /** Where the image asks for volumes. */
  volumes: readonly string[]
  /** `80/tcp`. */
  ports: readonly string[]
}

/** The service `name` of a project as a host needs it to run replicas. */
export const toServiceSpec = (
  project: ComposeProject,
  name: string,
  { image, files }: { image: ServiceImageInfo; files: readonly ReplicaFile[] },
): ServiceSpec => {
  const service = branchOf(project.services[name])
  const own = SERVICE_KEYS.flatMap(({ key, put }) => {
    const value = getPath(service, key)
    return value === undefined || !put ? [] : put(value, service)
  })
  const given: HostConfig = Object.assign({}, ...own.map(({ host }) => host))
  const container: Omit<ContainerConfig, 'Image'> = Object.assign(
    {},
    ...own.map(({ config }) => config),
  )
  const mounts = mountsOf(project, service)
  const published = asList(service['ports']).filter(isMapping)
  // The proxy cannot reach a container with its own network mode, so the engine gets its ports.
  const isProxied = given.NetworkMode === undefined
  const direct = isProxied ? published.filter(isDirect) : published
  const host: HostConfig = {
    ...given,
    ...mounts,
    ...(direct.length > 0 && { PortBindings: bindingsOf(direct) }),
  }
  const ref = asString(service['image']) || `${project.name}-${name}`
  const fixed = asString(service['container_name'])
  const networks = externalNetworks(project, service)
  const body = {
    image: ref,
    container: { ...container, Image: ref },
    host,
    ...(fixed !== '' && { container_name: fixed }),
    files,
    networks,
  }
  const ports = published.filter((port) => !direct.includes(port))
  const hasUdp =
    isProxied &&
    (direct.length > 0 || exposedByFile(container).some((port) => port.endsWith('/udp')))
  // The files of a node at /serfnode are no data, and neither is what the file mounts something else over.
  const covered = [
    '/serfnode',
    ...Object.keys(host.Tmpfs ?? {}),
    ...asList(service['volumes']).map((one) => asString(getPath(one, 'target'))),
  ]
  const imageHasData = image.volumes.some((path) => !covered.includes(path))
  return {
    ...body,
    image_id: image.id,
    image_mark: image.mark,
    ...(image.digest !== undefined && { image_digest: image.digest }),
    version: stableHash([body, image.mark]),
    placement: toPlacement(project, name, {
      volumes: (mounts.Mounts ?? []).flatMap(
        ({ Type, Source }) => (Type === 'volume' && Source) || [],
      ),
      arch: image.digest === undefined ? image.arch : undefined,
      networks: networks.map((one) => one.name),
      imageHasData,
      hasUdp,
    }),
    replicas: replicasOf(service),
    listens: [
      ...new Set([
        ...tcpPorts(exposedByFile(container)),
        ...ports.map((one) => Number(one['target'])),
      ]),
    ],
    exposes: tcpPorts(image.ports),
    has_udp: hasUdp,
    ports: ports.map(hostPort),
    networks,
    aliases: aliasesOf(project, name),
    needs: needsOf(service),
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

const branchOf = (tree: ComposeValue | undefined): ComposeMapping => (isMapping(tree) ? tree : {})

const replicasOf = (service: ComposeMapping): number => {
  const given = getPath(service, 'deploy.replicas') ?? service['scale']
  return given === undefined ? 1 : Number(given)
}

/** HAProxy carries TCP alone: other ports of the host are those of one container. */
const isDirect = ({ protocol }: ComposeMapping): boolean => protocol !== 'tcp'

const bindingsOf = (ports: readonly ComposeMapping[]): NonNullable<HostConfig['PortBindings']> => {
  const found: Record<string, { HostIp?: string; HostPort?: string }[]> = {}
  for (const { target, protocol, published, host_ip } of ports) {
    const key = `${asString(target)}/${asString(protocol)}`
    const one = { HostPort: asString(published), ...(host_ip && { HostIp: asString(host_ip) }) }
    found[key] = [...(found[key] ?? []), one]
  }
  return found
}

const hostPort = ({ target, published, host_ip }: ComposeMapping): ServicePort => ({
  target: Number(target),
  ...(published !== undefined && { published: asString(published) }),
  ...(host_ip !== undefined && { address: asString(host_ip) }),
})

const exposedByFile = (container: Pick<ContainerConfig, 'ExposedPorts'>): string[] =>
  Object.keys(container.ExposedPorts ?? {})

const tcpPorts = (names: readonly string[]): number[] =>
  names.flatMap((one) => Number(/^(\d+)\/tcp$/.exec(one)?.[1]) || [])

/** Two containers that write to the same place at the same time may destroy it. */
const mayWrite = (mount: ComposeValue): boolean =>
  isMapping(mount) && mount['type'] !== 'tmpfs' && mount['read_only'] !== true

/** Those that other programs have made, with the names that the service has there. */
const externalNetworks = (
  project: ComposeProject,
  service: ComposeMapping,
): ServiceSpec['networks'] =>
  asEntries(service['networks']).flatMap(([key, how]) => {
    const network = branchOf(branchOf(project['networks'])[key])
    if (network['external'] === undefined) return []
    const aliases = asList(branchOf(how)['aliases']).map(asString)
    return { name: asString(network['name']) || key, aliases }
  })

/** What `networks` and the `links` of others call it. */
const aliasesOf = (project: ComposeProject, name: string): string[] => {
  const ofNetworks = asEntries(branchOf(project.services[name])['networks']).flatMap(([, how]) =>
    asList(branchOf(how)['aliases']).map(asString),
  )
  const ofLinks = asEntries(project.services).flatMap(([, other]) =>
    asList(branchOf(other)['links']).flatMap((link) => {
      const [to, alias] = asString(link).split(':')
      return to === name && alias ? [alias] : []
    }),
  )
  return [...new Set([...ofNetworks, ...ofLinks])].filter((alias) => alias !== name)
}

const needsOf = (service: ComposeMapping): ServiceDependency[] =>
  asEntries(service['depends_on']).map(([other, how]) => ({
    service: other,
    condition: asString(branchOf(how)['condition']) as ServiceDependency['condition'],
  }))

/**
 * The engine makes a folder that is missing for a bind in the short form only. Each named volume brings what
 * the engine needs to make it.
 */
const mountsOf = (
  project: ComposeProject,
  service: ComposeMapping,
): Pick<HostConfig, 'Binds' | 'Mounts' | 'VolumesFrom'> => {
  const all = asList(service['volumes']).filter(isMapping)
  const isShort = (one: ComposeMapping) =>
    one['type'] === 'bind' && branchOf(one['bind'])['create_host_path'] === true
  const from = asList(service['volumes_from']).map((one) => {
    const [first = '', ...rest] = asString(one).split(':')
    if (first === 'container') return rest.join(':')
    return [`${project.name}-${first}-1`, ...rest].join(':')
  })
  return {
    Binds: all.filter(isShort).map(({ source, target, read_only, bind }) => {
      const { propagation, selinux } = branchOf(bind)
      const options = [read_only ? 'ro' : '', asString(selinux), asString(propagation)].filter(
        Boolean,
      )
      return [asString(source), asString(target), options.join(',')].filter(Boolean).join(':')
    }),
    Mounts: all.filter((one) => !isShort(one)).map((one) => mountOf(project, one)),
    ...(from.length > 0 && { VolumesFrom: from }),
  }
}

const mountOf = (project: ComposeProject, one: ComposeMapping): MountSpec => {
  const type = asString(one['type']) as MountSpec['Type']
  const source = asString(one['source'])
  const volume = branchOf(branchOf(project['volumes'])[source])
  const { nocopy, subpath } = branchOf(one['volume'])
  const { size, mode } = branchOf(one['tmpfs'])
  const propagation = asString(branchOf(one['bind'])['propagation'])
  return {
    Type: type,
    Target: asString(one['target']),
    ...(one['read_only'] === true && { ReadOnly: true }),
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
          ...(volume['external'] === undefined && madeBy(project.name, source, volume)),
        },
      }),
  }
}

/** For the engine, should it have to make the volume. */
const madeBy = (
  project: string,
  key: string,
  { driver, driver_opts, labels }: ComposeMapping,
): MountSpec['VolumeOptions'] => ({
  Labels: {
    ...Object.fromEntries(asEntries(labels).map(([name, value]) => [name, asString(value)])),
    'com.docker.compose.project': project,
    'com.docker.compose.volume': key,
  },
  ...((driver !== undefined || driver_opts !== undefined) && {
    DriverConfig: {
      Name: asString(driver) || 'local',
      Options: Object.fromEntries(
        asEntries(driver_opts).map(([name, value]) => [name, asString(value)]),
      ),
    },
  }),
})
