import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { normalizeMountPath } from '../../spec/container/mount-path.ts'
import { parseBind } from '../../spec/container/parse-bind.ts'
import {
  borrowedVolumes,
  inheritedVolumes,
  isAnonymousVolume,
  LABEL,
  swarmTaskSlot,
} from '../labels.ts'

/** An anonymous volume that belongs to a container, as opposed to one that it has borrowed. */
export type OwnedVolume = {
  name: string
  target: string
  /** Whether the image declared it. Otherwise the settings did. */
  byImage: boolean
}

/** Where a node shares files about the cluster with its children. It holds no user data. */
export const SHARED_DIR = '/serfnode'

/** Podman lists the anonymous volumes that it has created among the Binds, with mount options. */
const PODMAN_GENERATED_BIND = /^[0-9a-f]{64}:.*\brbind\b/

/** The volumes that the engine created for the container, and those that it has inherited. */
export const findOwnedVolumes = ({
  Mounts,
  HostConfig,
  Config,
}: Pick<ContainerInspect, 'Mounts' | 'HostConfig' | 'Config'>): OwnedVolume[] => {
  const inherited = inheritedVolumes(Config.Labels)
  const mountedByName = new Set([
    ...(HostConfig.Mounts ?? []).map(({ Source }) => Source),
    ...(HostConfig.Binds ?? [])
      .filter((bind) => !PODMAN_GENERATED_BIND.test(bind))
      .map((bind) => parseBind(bind).source),
    ...borrowedVolumes(Config.Labels),
  ])
  const declared = new Set(Object.keys(Config.Volumes ?? {}).map(normalizeMountPath))
  return Mounts.flatMap(({ Type, Name = '', Destination: target }) => {
    if (Type !== 'volume' || !isAnonymousVolume(Name)) return []
    const isOwned = !mountedByName.has(Name) || inherited.includes(Name)
    const path = normalizeMountPath(target)
    return isOwned && path !== SHARED_DIR
      ? [{ name: Name, target, byImage: declared.has(path) }]
      : []
  })
}

/**
 * A volume scope identifies a node across replacements of its container, so that the successor's
 * children inherit the right volumes. It is the container's name, or the slot of a Swarm task.
 */
export const nodeVolumeScope = ({
  Name,
  Config,
}: Pick<ContainerInspect, 'Name' | 'Config'>): string =>
  swarmTaskSlot(Config.Labels) ?? Name.replace(/^\//, '')

/** The volume scope of a child's node, from the child's labels. */
export const childVolumeScope = ({
  [LABEL.nodeContainer]: container = '',
  [LABEL.task]: task,
}: Readonly<Record<string, string>>): string =>
  task !== undefined && container.endsWith(`.${task}`)
    ? container.slice(0, -task.length - 1)
    : container
