// Converts a service's `volumes` and `volumes_from` to the engine's mounts.

import type { HostConfig, MountSpec } from '../../drivers/docker/container-types.ts'
import type { ComposeMount, ComposeProject, ComposeService } from './model.ts'

export const toMounts = (
  project: ComposeProject,
  { volumes = [], volumes_from }: ComposeService,
): Pick<HostConfig, 'Binds' | 'Mounts' | 'VolumesFrom'> => ({
  Binds: volumes.filter(usesBindSyntax).map(formatBind),
  Mounts: volumes
    .filter((mount) => !usesBindSyntax(mount))
    .map((mount) => toMountSpec(project, mount)),
  ...(volumes_from && {
    VolumesFrom: volumes_from.map((source) => toVolumeSource(project, source)),
  }),
})

/** The name under which the engine knows the top-level volume `key`. */
export const volumeName = (project: ComposeProject, key: string): string =>
  project.volumes?.[key]?.name ?? key

/**
 * Only `Binds` can relabel a path, and create a missing one on every engine. They have no other
 * options, and cannot express a path with a colon.
 */
const usesBindSyntax = ({ type, source, target, bind = {} }: ComposeMount): boolean =>
  type === 'bind' &&
  bind.create_host_path !== false &&
  bind.recursive === undefined &&
  !`${source}${target}`.includes(':')

const formatBind = ({ source, target, read_only, bind = {} }: ComposeMount): string => {
  const options = [read_only && 'ro', bind.selinux, bind.propagation].filter(Boolean).join(',')
  return [source, target, options].filter(Boolean).join(':')
}

const toMountSpec = (project: ComposeProject, mount: ComposeMount): MountSpec => {
  const { type, source, target, read_only, tmpfs = {}, image = {} } = mount
  const common = { Target: target, ...(read_only && { ReadOnly: true }) }
  switch (type) {
    case 'bind':
      return {
        Type: type,
        ...common,
        Source: source,
        ...nonEmpty('BindOptions', toBindOptions(mount)),
      }
    case 'volume':
      return { Type: type, ...common, ...toVolumeFields(project, mount) }
    case 'tmpfs': {
      const TmpfsOptions = {
        ...(tmpfs.size !== undefined && { SizeBytes: Number(tmpfs.size) }),
        ...(tmpfs.mode !== undefined && { Mode: tmpfs.mode }),
      }
      return { Type: type, ...common, TmpfsOptions }
    }
    case 'image':
      return {
        Type: type,
        ...common,
        Source: source,
        ...(image.subpath && { ImageOptions: { Subpath: image.subpath } }),
      }
    default:
      throw new Error(`a mount of type ${type} is not supported`)
  }
}

const nonEmpty = <K extends keyof MountSpec>(
  key: K,
  options: MountSpec[K] & object,
): Partial<MountSpec> => (Object.keys(options).length > 0 ? { [key]: options } : {})

const toBindOptions = ({ bind = {} }: ComposeMount): NonNullable<MountSpec['BindOptions']> => ({
  ...(bind.propagation && { Propagation: bind.propagation }),
  ...(bind.create_host_path !== false && { CreateMountpoint: true }),
  ...(bind.recursive === 'disabled' && { NonRecursive: true }),
  ...(bind.recursive === 'writable' && { ReadOnlyNonRecursive: true }),
  ...(bind.recursive === 'readonly' && { ReadOnlyForceRecursive: true }),
})

/** A named volume carries what the engine needs to create it, on whichever host it is mounted. */
const toVolumeFields = (project: ComposeProject, mount: ComposeMount): Partial<MountSpec> => {
  const { source: key, bind: { selinux } = {}, volume: { nocopy, subpath, labels } = {} } = mount
  const options = { ...(nocopy && { NoCopy: true }), ...(subpath && { Subpath: subpath }) }
  if (key === undefined)
    return nonEmpty('VolumeOptions', { ...options, ...(labels && { Labels: labels }) })
  const { external, driver, driver_opts, labels: declaredLabels } = project.volumes?.[key] ?? {}
  const Labels = {
    ...labels,
    ...declaredLabels,
    'com.docker.compose.project': project.name,
    'com.docker.compose.volume': key,
  }
  const DriverConfig = { Name: driver ?? 'local', Options: driver_opts ?? {} }
  // The engine itself labels a volume of the local driver as shared.
  const isDefaultLabel = selinux === 'z' && DriverConfig.Name === 'local'
  return {
    Source: volumeName(project, key),
    VolumeOptions: {
      ...options,
      ...(!external && { Labels, ...((driver || driver_opts) && { DriverConfig }) }),
    },
    ...(selinux && !isDefaultLabel && !subpath && { Relabel: selinux }),
  }
}

/** `db:ro` becomes the name of the first container of `db`, followed by `:ro`. */
const toVolumeSource = (project: ComposeProject, reference: string): string => {
  if (reference.startsWith('container:')) return reference.slice('container:'.length)
  const [service = '', ...mode] = reference.split(':')
  const container = project.services[service]?.container_name ?? `${project.name}-${service}-1`
  return [container, ...mode].join(':')
}
