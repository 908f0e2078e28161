// The mounts that a container has, and those that its successor would get, in one form. Pure.

import { posix } from 'node:path'
import type { ContainerInspect, HostConfig } from '../../drivers/docker/container-types.ts'
import { isAnonymousVolume } from '../../runtime/labels.ts'
import { SHARED_DIR } from '../../runtime/volumes/owned-volumes.ts'
import { isWithin, normalizeMountPath } from '../../spec/container/mount-path.ts'
import { parseBind } from '../../spec/container/parse-bind.ts'
import { volumeOfMountedPath } from '../../spec/service/replicated-volumes.ts'

export type MountSource = {
  target: string
  /** `files` come with the release, and so are no data: copies, configs, secrets and images. */
  type: 'path' | 'volume' | 'tmpfs' | 'files'
  /** The path, or the volume with its subpath. Empty for an anonymous volume that is yet to be created. */
  name: string
  isReadOnly?: boolean | undefined
  /** An anonymous volume that the image declares. */
  byImage?: boolean | undefined
}

const RELEASE_FILES = /(^|\/)serfnode-(mount|files)-[0-9a-f]{16}/

/** Without the mounts that `volumes_from` borrows. Of two for one target, the first counts. */
export const listMountSources = (
  { Binds, Mounts, Tmpfs }: HostConfig,
  imageVolumes: readonly string[],
): MountSource[] => {
  const all: MountSource[] = [
    ...(Binds ?? []).map(parseBind).map(({ source, target, isReadOnly }) => ({
      target,
      ...toSource(source.startsWith('/') ? 'bind' : 'volume', source),
      isReadOnly,
    })),
    ...(Mounts ?? []).map(({ Type, Source = '', Target, ReadOnly, VolumeOptions }) => ({
      target: Target,
      ...toSource(Type, Source && posix.join(Source, VolumeOptions?.Subpath ?? '')),
      isReadOnly: ReadOnly,
    })),
    ...Object.keys(Tmpfs ?? {}).map((target) => ({ target, ...toSource('tmpfs', '') })),
    ...imageVolumes.map((target) => ({ target, ...toSource('volume', ''), byImage: true })),
  ]
  return all
    .map((mount) => ({ ...mount, target: normalizeMountPath(mount.target) }))
    .filter(({ target }) => target !== SHARED_DIR)
}

const toSource = (type: string, name: string): Pick<MountSource, 'type' | 'name'> => {
  if (type === 'image' || RELEASE_FILES.test(name)) return { type: 'files', name }
  const replicated = volumeOfMountedPath(name)
  if (replicated) return { type: 'volume', name: replicated }
  if (type === 'bind') return { type: 'path', name: normalizeMountPath(name) }
  return { type: type === 'tmpfs' ? type : 'volume', name }
}

/** Reads the settings, since Docker Desktop reports other paths in `Mounts`. */
export const listHeldMounts = ({
  HostConfig,
  Config,
  Mounts,
}: Pick<ContainerInspect, 'HostConfig' | 'Config' | 'Mounts'>): MountSource[] => {
  const all = listMountSources(HostConfig, Object.keys(Config.Volumes ?? {}))
  return all.flatMap((mount) => {
    const { target, type, name } = mount
    const same = all.filter((other) => other.target === target)
    if (same[0] !== mount) return []
    const byImage = same.some((other) => other.byImage)
    if (type !== 'volume' || name !== '') return { ...mount, byImage }
    const { Name = '' } = Mounts.find((it) => normalizeMountPath(it.Destination) === target) ?? {}
    return isAnonymousVolume(Name) ? { ...mount, name: Name, byImage } : []
  })
}

/** Adds the anonymous volumes that the successor keeps, by the rules of `inheritVolumes`. */
export const withInherited = (next: readonly MountSource[], held: readonly MountSource[]) => [
  ...held.filter(({ target, name, byImage }) => {
    const declared = next.find((mount) => mount.target === target)
    return isAnonymousVolume(name) && (declared ? isNewVolume(declared) : byImage)
  }),
  ...next,
]

export const isNewVolume = ({ type, name }: MountSource): boolean => type === 'volume' && !name

/** What a container sees at a path: the innermost mount, or a part of it. */
export const findSourceAt = (mounts: readonly MountSource[], path: string) => {
  const [mount] = mounts
    .filter(({ target }) => isWithin(path, target))
    .sort((a, b) => b.target.length - a.target.length)
  if (!mount?.name || mount.target === path) return mount
  return { ...mount, name: posix.join(mount.name, posix.relative(mount.target, path)) }
}
