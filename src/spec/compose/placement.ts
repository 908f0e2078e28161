import { UNIVERSAL_PATHS } from '../container/mount-path.ts'
import type { PlacementConstraint, PlacementSpec } from '../service/service-spec.ts'
import type { ComposeMount, ComposeProject, ComposeService } from './model.ts'
import { volumeName } from './mounts.ts'
import { isOnAllHosts, mountsShare } from './replicated-volumes.ts'

const CONSTRAINT =
  /^\s*(node\.(?:id|hostname|role|platform\.(?:os|arch))|(?:node|engine)\.labels\.[^\s=!]+)\s*(==|!=)\s*(\S.*?)\s*$/

/** Parses a Swarm placement constraint. Undefined if Swarm would not accept it either. */
export const parseConstraint = (text: string): PlacementConstraint | undefined => {
  const [, key, operator, value] = CONSTRAINT.exec(text) ?? []
  return key && value ? { key, is: operator === '==', value } : undefined
}

/** What a service does during a partition (`on_cut`). Its own setting overrides the project's. */
export const partitionPolicy = (
  project: ComposeProject,
  service: ComposeService,
): 'both' | 'majority' => {
  const { on_cut, members, schedule, autoscale } = service['x-serfnode'] ?? {}
  // Members find their own majority.
  const inherited = members ? undefined : project['x-serfnode']?.on_cut
  // A single replica may be a database, which a second one on the same share would corrupt.
  const writesShare =
    replicaCount(service) === 1 &&
    service.deploy?.mode !== 'global' &&
    !autoscale &&
    service.volumes?.some((mount) => !mount.read_only && mountsShare(project, mount))
  return on_cut ?? inherited ?? (schedule || writesShare ? 'majority' : 'both')
}

type PlacementInputs = {
  /** The paths that the image declares as volumes. */
  imageVolumes: readonly string[]
  /**
   * Undefined if the image comes from a registry, which may have it for other architectures too.
   */
  arch: string | undefined
  /** Also states `arch` as a constraint, without which an older host exempts the service's home. */
  constrainsArch?: boolean
  /** The networks and addresses that exist only on the service's home. */
  networkResources: readonly string[]
}

/** Collects what the scheduler needs to decide on which hosts the service `name` may run. */
export const toPlacement = (
  project: ComposeProject,
  name: string,
  inputs: PlacementInputs,
): PlacementSpec => {
  const service = project.services[name] ?? {}
  const { deploy: { mode, placement, resources } = {} } = service
  const mounts = listLocalMounts(project, service)
  const sourcesOf = (type: string): string[] =>
    mounts.flatMap((mount) => (mount.type === type && mount.source) || [])
  const sharesVolumes = Object.entries(project.services).some(([other, { volumes_from = [] }]) =>
    volumes_from.some((reference) => [other, reference.split(':')[0]].includes(name)),
  )
  const { devices, memory = 0, cpus = 0 } = resources?.reservations ?? {}
  const maxPerHost = placement?.max_replicas_per_node ?? 0
  return {
    is_global: mode === 'global',
    is_once: partitionPolicy(project, service) === 'majority',
    constraints: [
      ...(placement?.constraints?.flatMap((text) => parseConstraint(text) ?? []) ?? []),
      ...(inputs.constrainsArch && inputs.arch
        ? [{ key: 'node.platform.arch', is: true, value: inputs.arch }]
        : []),
    ],
    ...(maxPerHost > 0 && { most_per_host: maxPerHost }),
    memory: Number(memory),
    cpus,
    ...(inputs.arch !== undefined && { arch: inputs.arch }),
    volumes: sourcesOf('volume').map((key) => volumeName(project, key)),
    has_data: hasData(project, service, inputs.imageVolumes),
    has_folder: hasFolder(service),
    of_home: [
      ...hostBinds(service).map(({ source }) => `path ${source}`),
      ...inputs.networkResources,
      ...(service.devices || service.gpus || devices || limitsDisks(service) ? ['device'] : []),
      ...(sharesVolumes ? ['shared volume'] : []),
      ...(sourcesOf('image').length > 0 ? ['mounted image'] : []),
    ],
  }
}

export const replicaCount = ({ deploy, scale }: ComposeService): number =>
  deploy?.replicas ?? scale ?? 1

const listLocalMounts = (project: ComposeProject, { volumes = [] }: ComposeService) =>
  volumes.filter((mount) => !isOnAllHosts(project, mount))

export const hasData = (
  project: ComposeProject,
  service: ComposeService,
  imageVolumes: readonly string[],
): boolean =>
  imageHasData(service, imageVolumes) ||
  listLocalMounts(project, service).some(({ type }) => type === 'volume') ||
  hasFolder(service)

/** An image's volume holds no data if it is a node's /serfnode, or if the service mounts over it. */
export const imageHasData = (
  { tmpfs = [], volumes = [] }: ComposeService,
  imageVolumes: readonly string[],
): boolean => {
  const ignored = [
    '/serfnode',
    ...tmpfs.map((entry) => entry.split(':')[0]),
    ...volumes.map(({ target }) => target),
  ]
  return imageVolumes.some((path) => !ignored.includes(path))
}

export const hostBinds = ({ volumes = [] }: ComposeService): ComposeMount[] =>
  volumes.filter(({ type, source = '' }) => type === 'bind' && !UNIVERSAL_PATHS.test(source))

export const hasFolder = (service: ComposeService): boolean =>
  hostBinds(service).some(({ read_only }) => !read_only)

/** Every key of `blkio_config` but `weight` names a disk. */
const limitsDisks = ({ blkio_config = {} }: ComposeService): boolean =>
  Object.keys(blkio_config).some((key) => key !== 'weight')
