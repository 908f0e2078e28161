import type { ContainerCreate, MountSpec } from '../../drivers/docker/container-types.ts'
import { normalizeMountPath } from '../../spec/container/mount-path.ts'
import { parseBind } from '../../spec/container/parse-bind.ts'
import { isAnonymousVolume, LABEL } from '../labels.ts'
import type { ObservedContainer } from '../observed-container.ts'
import type { OwnedVolume } from './owned-volumes.ts'

type VolumeInheritance = {
  body: ContainerCreate
  /** For the task's status: outcomes that a user may not expect. */
  warnings: string[]
}

/**
 * Mounts into `body` the volumes that earlier containers of the task have left, each at its old
 * target, unless the settings mount something else there. Of two candidates for one target, the
 * first wins. A volume that the settings no longer declare is not mounted. One that the old image
 * declared is, because otherwise an image that has moved its data would start with an empty
 * directory.
 */
export const inheritVolumes = (
  body: ContainerCreate,
  candidates: readonly OwnedVolume[],
  imageVolumes: readonly string[],
): VolumeInheritance => {
  const { Mounts = [], Binds, Tmpfs = {} } = body.HostConfig ?? {}
  const settingsTargets = new Map(Mounts.map((mount) => [normalizeMountPath(mount.Target), mount]))
  const occupied = new Set([
    ...Object.keys(Tmpfs).map(normalizeMountPath),
    ...(Binds ?? []).map((bind) => normalizeMountPath(parseBind(bind).target)),
    ...Mounts.filter((mount) => !isUnnamed(mount)).map(({ Target }) => normalizeMountPath(Target)),
  ])
  const imageTargets = new Set(imageVolumes.map(normalizeMountPath))
  const inherited = new Map<string, OwnedVolume>()
  const warnings: string[] = []
  const seen = new Set<string>()
  for (const volume of candidates) {
    // Both a container and a marker may list the same volume.
    if (seen.has(volume.name)) continue
    seen.add(volume.name)
    const path = normalizeMountPath(volume.target)
    const isDeclared = settingsTargets.has(path) || imageTargets.has(path) || volume.byImage
    const obstacle =
      (inherited.has(path) && 'a newer one is mounted there') ||
      (occupied.has(path) && 'something else is mounted there') ||
      (!isDeclared && 'neither the settings nor the image declare it')
    if (obstacle) {
      warnings.push(unmountedVolumeWarning(volume, obstacle))
      continue
    }
    inherited.set(path, volume)
    if (!settingsTargets.has(path) && !imageTargets.has(path)) {
      warnings.push(`keeps its volume at ${volume.target}, which its image no longer declares`)
    }
  }
  if (inherited.size === 0) return { body, warnings }

  const names = [...inherited.values()].map(({ name }) => name)
  const added = [...inherited].filter(([path]) => !settingsTargets.has(path))
  const byImage = added.filter(([, { byImage }]) => byImage)
  return {
    body: {
      ...body,
      Labels: { ...body.Labels, [LABEL.inherited]: names.join(',') },
      // This tells the task's next container that an image declared these volumes.
      Volumes: Object.fromEntries(byImage.map(([, { target }]) => [target, {}])),
      HostConfig: {
        ...body.HostConfig,
        Mounts: [
          ...Mounts.map((mount) => {
            const name = inherited.get(normalizeMountPath(mount.Target))?.name
            return name === undefined ? mount : { ...mount, Source: name }
          }),
          ...added.map(([, { name, target }]): MountSpec => {
            return { Type: 'volume', Source: name, Target: target }
          }),
        ],
      },
    },
    warnings,
  }
}

/** An anonymous volume, which the engine would create. */
const isUnnamed = ({ Type, Source }: MountSpec): boolean => Type === 'volume' && !Source

const unmountedVolumeWarning = ({ name, target }: OwnedVolume, reason: string): string =>
  `volume ${name.slice(0, 12)} is kept with its data but not mounted at ${target}, because ${reason}; to see it, run gc on its host`

/**
 * Warns when the settings have replaced a named volume: an application that starts with an empty
 * volume looks as if it had lost its data.
 */
export const swappedVolumeWarnings = (
  replaces: readonly Pick<ObservedContainer, 'mounts'>[],
  { HostConfig = {} }: ContainerCreate,
): string[] => {
  const sourcesByTarget = new Map([
    ...(HostConfig.Mounts ?? []).map(
      ({ Target, Source }) => [normalizeMountPath(Target), Source] as const,
    ),
    ...(HostConfig.Binds ?? []).map((bind) => {
      const { source, target } = parseBind(bind)
      return [normalizeMountPath(target), source] as const
    }),
  ])
  const warnings = replaces.flatMap(({ mounts }) =>
    mounts.flatMap(({ Type, Name = '', Destination }) => {
      const source = sourcesByTarget.get(normalizeMountPath(Destination))
      if (Type !== 'volume' || isAnonymousVolume(Name) || !source || source === Name) return []
      return `now mounts ${source} at ${Destination}; its previous data is in volume ${Name}`
    }),
  )
  return [...new Set(warnings)]
}
