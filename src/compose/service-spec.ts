import type { ContainerConfig, HostConfig, MountSpec } from '../docker/container-types.ts'
import { hashOf } from '../lib/hash.ts'
import type { GivenText, HostPort, ServiceNeed, ServiceSpec } from '../replicas/spec.ts'
import { KEYS, numberOf } from './engine-words.ts'
import { onCut, placementOf } from './placement.ts'
import type { Project } from './project.ts'
import { restartOf } from './restart-policy.ts'
import { type Branch, below, entriesOf, isBranch, itemsOf, type Tree, textOf } from './tree.ts'

/** What the engine knows of a service's image. */
export type ImageFacts = {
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
export const serviceSpec = (
  project: Project,
  name: string,
  { image, files }: { image: ImageFacts; files: readonly GivenText[] },
): ServiceSpec => {
  const service = branchOf(project.services[name])
  const own = KEYS.flatMap(({ key, put }) => {
    const value = below(service, key)
    return value === undefined || !put ? [] : put(value, service)
  })
  const given: HostConfig = Object.assign({}, ...own.map(({ host }) => host))
  const container: Omit<ContainerConfig, 'Image'> = Object.assign(
    {},
    ...own.map(({ config }) => config),
  )
  const mounts = mountsOf(project, service)
  const published = itemsOf(service['ports']).filter(isBranch)
  // The proxy cannot reach a container with its own network mode, so the engine gets its ports.
  const isProxied = given.NetworkMode === undefined
  const direct = isProxied ? published.filter(isDirect) : published
  const host: HostConfig = {
    ...given,
    ...mounts,
    ...(direct.length > 0 && { PortBindings: bindingsOf(direct) }),
  }
  const ref = textOf(service['image']) || `${project.name}-${name}`
  const fixed = textOf(service['container_name'])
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
    ...itemsOf(service['volumes']).map((one) => textOf(below(one, 'target'))),
  ]
  const imageHasData = image.volumes.some((path) => !covered.includes(path))
  return {
    ...body,
    image_id: image.id,
    image_mark: image.mark,
    ...(image.digest !== undefined && { image_digest: image.digest }),
    version: hashOf([body, image.mark]),
    placement: placementOf(project, name, {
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
    restart: restartOf(service),
    in_place:
      direct.length > 0 ||
      imageHasData ||
      onCut(project, service) === 'majority' ||
      host.NetworkMode !== undefined ||
      itemsOf(service['volumes']).some(mayWrite) ||
      itemsOf(service['volumes_from']).length > 0 ||
      textOf(below(service, 'deploy.update_config.order')) === 'stop-first',
  }
}

const branchOf = (tree: Tree | undefined): Branch => (isBranch(tree) ? tree : {})

const replicasOf = (service: Branch): number => {
  const given = below(service, 'deploy.replicas') ?? service['scale']
  return given === undefined ? 1 : Number(given)
}

/** HAProxy carries TCP alone: other ports of the host are those of one container. */
const isDirect = ({ protocol }: Branch): boolean => protocol !== 'tcp'

const bindingsOf = (ports: readonly Branch[]): NonNullable<HostConfig['PortBindings']> => {
  const found: Record<string, { HostIp?: string; HostPort?: string }[]> = {}
  for (const { target, protocol, published, host_ip } of ports) {
    const key = `${textOf(target)}/${textOf(protocol)}`
    const one = { HostPort: textOf(published), ...(host_ip && { HostIp: textOf(host_ip) }) }
    found[key] = [...(found[key] ?? []), one]
  }
  return found
}

const hostPort = ({ target, published, host_ip }: Branch): HostPort => ({
  target: Number(target),
  ...(published !== undefined && { published: textOf(published) }),
  ...(host_ip !== undefined && { address: textOf(host_ip) }),
})

const exposedByFile = (container: Pick<ContainerConfig, 'ExposedPorts'>): string[] =>
  Object.keys(container.ExposedPorts ?? {})

const tcpPorts = (names: readonly string[]): number[] =>
  names.flatMap((one) => Number(/^(\d+)\/tcp$/.exec(one)?.[1]) || [])

/** Two containers that write to the same place at the same time may destroy it. */
const mayWrite = (mount: Tree): boolean =>
  isBranch(mount) && mount['type'] !== 'tmpfs' && mount['read_only'] !== true

/** Those that other programs have made, with the names that the service has there. */
const externalNetworks = (project: Project, service: Branch): ServiceSpec['networks'] =>
  entriesOf(service['networks']).flatMap(([key, how]) => {
    const network = branchOf(branchOf(project['networks'])[key])
    if (network['external'] === undefined) return []
    const aliases = itemsOf(branchOf(how)['aliases']).map(textOf)
    return { name: textOf(network['name']) || key, aliases }
  })

/** What `networks` and the `links` of others call it. */
const aliasesOf = (project: Project, name: string): string[] => {
  const ofNetworks = entriesOf(branchOf(project.services[name])['networks']).flatMap(([, how]) =>
    itemsOf(branchOf(how)['aliases']).map(textOf),
  )
  const ofLinks = entriesOf(project.services).flatMap(([, other]) =>
    itemsOf(branchOf(other)['links']).flatMap((link) => {
      const [to, alias] = textOf(link).split(':')
      return to === name && alias ? [alias] : []
    }),
  )
  return [...new Set([...ofNetworks, ...ofLinks])].filter((alias) => alias !== name)
}

const needsOf = (service: Branch): ServiceNeed[] =>
  entriesOf(service['depends_on']).map(([other, how]) => ({
    service: other,
    condition: textOf(branchOf(how)['condition']) as ServiceNeed['condition'],
  }))

/**
 * The engine makes a folder that is missing for a bind in the short form only. Each named volume brings what
 * the engine needs to make it.
 */
const mountsOf = (
  project: Project,
  service: Branch,
): Pick<HostConfig, 'Binds' | 'Mounts' | 'VolumesFrom'> => {
  const all = itemsOf(service['volumes']).filter(isBranch)
  const isShort = (one: Branch) =>
    one['type'] === 'bind' && branchOf(one['bind'])['create_host_path'] === true
  const from = itemsOf(service['volumes_from']).map((one) => {
    const [first = '', ...rest] = textOf(one).split(':')
    if (first === 'container') return rest.join(':')
    return [`${project.name}-${first}-1`, ...rest].join(':')
  })
  return {
    Binds: all.filter(isShort).map(({ source, target, read_only, bind }) => {
      const { propagation, selinux } = branchOf(bind)
      const options = [read_only ? 'ro' : '', textOf(selinux), textOf(propagation)].filter(Boolean)
      return [textOf(source), textOf(target), options.join(',')].filter(Boolean).join(':')
    }),
    Mounts: all.filter((one) => !isShort(one)).map((one) => mountOf(project, one)),
    ...(from.length > 0 && { VolumesFrom: from }),
  }
}

const mountOf = (project: Project, one: Branch): MountSpec => {
  const type = textOf(one['type']) as MountSpec['Type']
  const source = textOf(one['source'])
  const volume = branchOf(branchOf(project['volumes'])[source])
  const { nocopy, subpath } = branchOf(one['volume'])
  const { size, mode } = branchOf(one['tmpfs'])
  const propagation = textOf(branchOf(one['bind'])['propagation'])
  return {
    Type: type,
    Target: textOf(one['target']),
    ...(one['read_only'] === true && { ReadOnly: true }),
    ...(type === 'bind' && {
      Source: source,
      ...(propagation !== '' && { BindOptions: { Propagation: propagation } }),
    }),
    ...(type === 'tmpfs' && {
      TmpfsOptions: {
        ...(size !== undefined && { SizeBytes: numberOf(size) }),
        ...(mode !== undefined && { Mode: numberOf(mode) }),
      },
    }),
    ...(type === 'volume' &&
      source !== '' && {
        Source: textOf(volume['name']) || source,
        VolumeOptions: {
          ...(nocopy === true && { NoCopy: true }),
          ...(subpath !== undefined && { Subpath: textOf(subpath) }),
          ...(volume['external'] === undefined && madeBy(project.name, source, volume)),
        },
      }),
  }
}

/** For the engine, should it have to make the volume. */
const madeBy = (
  project: string,
  key: string,
  { driver, driver_opts, labels }: Branch,
): MountSpec['VolumeOptions'] => ({
  Labels: {
    ...Object.fromEntries(entriesOf(labels).map(([name, value]) => [name, textOf(value)])),
    'com.docker.compose.project': project,
    'com.docker.compose.volume': key,
  },
  ...((driver !== undefined || driver_opts !== undefined) && {
    DriverConfig: {
      Name: textOf(driver) || 'local',
      Options: Object.fromEntries(
        entriesOf(driver_opts).map(([name, value]) => [name, textOf(value)]),
      ),
    },
  }),
})
