import type { HostConfig, MountSpec } from '../../drivers/docker/container-types.ts'
import { parseBind } from '../../spec/container/parse-bind.ts'
import { copyId } from '../../spec/service/mounted-paths.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { copyVolumeName } from './stored-copies.ts'

/**
 * The bind mounts of a spec that `withPathsOfHost` has adjusted: copies replace their paths, and a
 * path with content is mounted in the form for which the engine creates no missing folder.
 * `locations` has the path of each copy, by its id.
 */
export const resolveMounts = (
  { host, paths = [] }: Pick<ServiceSpec, 'host' | 'paths'>,
  locations: ReadonlyMap<string, string>,
): HostConfig => {
  const volumes = new Set<string>()
  const resolve = (mount: MountSpec): MountSpec | undefined => {
    const { Type, Source, Target, ReadOnly, Relabel } = mount
    const path = paths.find(({ source }) => Type === 'bind' && source === Source)
    if (path?.copy && ReadOnly) {
      volumes.add(copyVolumeName(path.copy))
      // The engine refuses an empty source, and no container is created while a copy is missing.
      return { Type, Source: locations.get(copyId(path.copy)) ?? '', Target, ReadOnly }
    }
    // Only `Binds` can relabel a path for SELinux.
    if (!path?.has_content || Relabel) return undefined
    const { CreateMountpoint: _, ...BindOptions } = mount.BindOptions ?? {}
    return { ...mount, BindOptions }
  }
  if (!paths.some(({ copy, has_content }) => copy || has_content)) return host
  const binds = (host.Binds ?? []).map((bind) => ({ bind, mount: resolve(toMountSpec(bind)) }))
  const mounts = (host.Mounts ?? []).map((mount) => resolve(mount) ?? mount)
  return {
    ...host,
    Binds: binds.flatMap(({ bind, mount }) => (mount ? [] : bind)),
    Mounts: [
      ...mounts,
      ...binds.flatMap(({ mount }) => mount ?? []),
      ...[...volumes].map(holdVolume),
    ],
  }
}

const toMountSpec = (bind: string): MountSpec => {
  const { source: Source, target: Target, options, isReadOnly } = parseBind(bind)
  const Relabel = options.find((option) => option === 'z' || option === 'Z')
  const Propagation = options.find((option) => /private|shared|slave/.test(option))
  return {
    Type: 'bind',
    Source,
    Target,
    ...(isReadOnly && { ReadOnly: true }),
    ...(Relabel && { Relabel }),
    ...(Propagation && { BindOptions: { Propagation } }),
  }
}

/** The engine counts a volume as in use only if a container mounts it as a volume. */
const holdVolume = (name: string): MountSpec => ({
  Type: 'volume',
  Source: name,
  Target: `/.${name}`,
  ReadOnly: true,
  VolumeOptions: { NoCopy: true },
})
