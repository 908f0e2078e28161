import type { ContainerCreate, MountSpec } from '../../drivers/docker/container-types.ts'
import { isAnonymousVolume, LABEL } from '../labels.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { normalizeMountPath } from './mount-path.ts'
import type { OwnedVolume } from './owned-volumes.ts'

export type VolumeInheritance = {
  body: ContainerCreate
  /** For the child's status: what a user may not expect. */
  warnings: string[]
}

/**
 * The container of `body` with the volumes that earlier containers of the same child have left, each at
 * its place, unless the settings mount something else there. Of two for one place it gets the first.
 * What the settings asked for and no longer do stays away; what the image asked for comes back, because
 * an image that has moved its data would begin with an empty folder. `declared`: the image's VOLUMEs.
 */
export const inheritVolumes = (
  body: ContainerCreate,
  left: readonly OwnedVolume[],
  declared: readonly string[],
): VolumeInheritance => {
  const { Mounts = [], Binds, Tmpfs = {} } = body.HostConfig ?? {}
  const given = new Map(Mounts.map((mount) => [normalizeMountPath(mount.Target), mount]))
  const taken = new Set([
    ...Object.keys(Tmpfs).map(normalizeMountPath),
    ...(Binds ?? []).map((bind) => normalizeMountPath(bind.split(':')[1] ?? '')),
    ...Mounts.filter((mount) => !isUnnamed(mount)).map(({ Target }) => normalizeMountPath(Target)),
  ])
  const asked = new Set(declared.map(normalizeMountPath))
  const inherited = new Map<string, OwnedVolume>()
  const warnings: string[] = []
  const known = new Set<string>()
  for (const one of left) {
    // A container and a note may both know of it.
    if (known.has(one.name)) continue
    known.add(one.name)
    const place = normalizeMountPath(one.target)
    const isWanted = given.has(place) || asked.has(place) || one.byImage
    if (inherited.has(place) || !isWanted || taken.has(place)) {
      const why = taken.has(place)
        ? 'something else is mounted there'
        : 'neither the settings nor the image ask for it'
      const isOlder = inherited.has(place)
      warnings.push(leftWarning(one, isOlder ? 'a later one is mounted there' : why))
      continue
    }
    inherited.set(place, one)
    if (!given.has(place) && !asked.has(place)) {
      warnings.push(`keeps its volume at ${one.target}, which its image no longer asks for`)
    }
  }
  if (inherited.size === 0) return { body, warnings }

  const names = [...inherited.values()].map(({ name }) => name)
  const more = [...inherited].filter(([place]) => !given.has(place))
  const byImage = more.filter(([, { byImage }]) => byImage)
  return {
    body: {
      ...body,
      Labels: { ...body.Labels, [LABEL.inherited]: names.join(',') },
      // So that the next container of the child can see whose wish it was.
      Volumes: Object.fromEntries(byImage.map(([, { target }]) => [target, {}])),
      HostConfig: {
        ...body.HostConfig,
        Mounts: [
          ...Mounts.map((mount) => {
            const name = inherited.get(normalizeMountPath(mount.Target))?.name
            return name === undefined ? mount : { ...mount, Source: name }
          }),
          ...more.map(([, { name, target }]): MountSpec => {
            return { Type: 'volume', Source: name, Target: target }
          }),
        ],
      },
    },
    warnings,
  }
}

/** An anonymous volume, which the engine would make. */
const isUnnamed = ({ Type, Source }: MountSpec): boolean => Type === 'volume' && !Source

const leftWarning = ({ name, target }: OwnedVolume, why: string): string =>
  `volume ${name.slice(0, 12)} is kept with its data but not mounted at ${target}, because ${why}; to see it: serfnode gc`

/**
 * Warnings about named volumes that the settings have exchanged: an application that begins with an empty
 * one looks as if its data was lost.
 */
export const swappedVolumeWarnings = (
  replaces: readonly Pick<ObservedContainer, 'mounts'>[],
  { HostConfig = {} }: ContainerCreate,
): string[] => {
  const places = new Map([
    ...(HostConfig.Mounts ?? []).map(
      ({ Target, Source }) => [normalizeMountPath(Target), Source] as const,
    ),
    ...(HostConfig.Binds ?? []).map((bind) => {
      const [source, target = ''] = bind.split(':')
      return [normalizeMountPath(target), source] as const
    }),
  ])
  const warnings = replaces.flatMap(({ mounts }) =>
    mounts.flatMap(({ Type, Name = '', Destination }) => {
      const source = places.get(normalizeMountPath(Destination))
      if (Type !== 'volume' || isAnonymousVolume(Name) || !source || source === Name) return []
      return `has ${source} at ${Destination}; until its last change its data was in volume ${Name}`
    }),
  )
  return [...new Set(warnings)]
}
