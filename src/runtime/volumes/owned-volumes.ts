import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { borrowedVolumes, inheritedVolumes, isAnonymousVolume, LABEL } from '../labels.ts'
import { swarmTaskSlot } from '../swarm-task.ts'
import { normalizeMountPath } from './mount-path.ts'

/** An anonymous volume that a container has from nobody else. */
export type OwnedVolume = {
  name: string
  target: string
  /** Its image asks for a volume there; else its settings did. */
  byImage: boolean
}

/** Where a node and its children share files about the cluster, which are no data. */
export const SHARED_DIR = '/serfnode'

/** Podman lists what it has made itself among the wishes, with the options of a mount. */
const IS_PODMANS = /^[0-9a-f]{64}:.*\brbind\b/

/** What the engine made for the container, and what an earlier container of the same child had. */
export const findOwnedVolumes = ({
  Mounts,
  HostConfig,
  Config,
}: Pick<ContainerInspect, 'Mounts' | 'HostConfig' | 'Config'>): OwnedVolume[] => {
  const inherited = inheritedVolumes(Config.Labels)
  const byName = new Set([
    ...(HostConfig.Mounts ?? []).map(({ Source }) => Source),
    ...(HostConfig.Binds ?? [])
      .filter((bind) => !IS_PODMANS.test(bind))
      .map((bind) => bind.split(':')[0]),
    ...borrowedVolumes(Config.Labels),
  ])
  const declared = new Set(Object.keys(Config.Volumes ?? {}).map(normalizeMountPath))
  return Mounts.flatMap(({ Type, Name = '', Destination: target }) => {
    const isOwn = !byName.has(Name) || inherited.includes(Name)
    if (
      Type !== 'volume' ||
      !isAnonymousVolume(Name) ||
      !isOwn ||
      normalizeMountPath(target) === SHARED_DIR
    )
      return []
    return [{ name: Name, target, byImage: declared.has(normalizeMountPath(target)) }]
  })
}

/**
 * By what the successor of a node is known, to which the volumes of its children go: the name of its
 * container, or the place of a task of Docker Swarm.
 */
export const nodeVolumeScope = ({
  Name,
  Config,
}: Pick<ContainerInspect, 'Name' | 'Config'>): string =>
  swarmTaskSlot(Config.Labels) ?? Name.replace(/^\//, '')

/** The same, from the labels of a child. */
export const childVolumeScope = ({
  [LABEL.nodeContainer]: container = '',
  [LABEL.task]: task,
}: Readonly<Record<string, string>>): string =>
  task !== undefined && container.endsWith(`.${task}`)
    ? container.slice(0, -task.length - 1)
    : container
