import type { HostConfig, MountSpec } from '../../drivers/docker/container-types.ts'
import { mountedPath, mountedVolume, mountFolder } from '../../spec/service/replicated-volumes.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'

const FUSE = { PathOnHost: '/dev/fuse', PathInContainer: '/dev/fuse', CgroupPermissions: 'rwm' }

export const toMountAccess = (volume: string): HostConfig => ({
  Binds: [`${mountFolder(volume)}:/share:rshared`],
  Devices: [FUSE],
})

/** Connects the service that mounts a replicated volume, and its users, through a folder of the host. */
export const withReplicatedMounts = (
  host: HostConfig,
  spec: Pick<ServiceSpec, 'container' | 'replicated'>,
): HostConfig => {
  const own = mountedVolume(spec)
  if (own) return { ...host, ...toMountAccess(own) }
  const { replicated } = spec
  if (!replicated) return host
  // Unlike one of `Binds`, such a mount fails if its folder is missing.
  const toBind = (mount: MountSpec): MountSpec => {
    const { Type, Source = '', Target, ReadOnly = false } = mount
    return Type === 'volume' && replicated.some(({ volume }) => volume === Source)
      ? { Type: 'bind', Source: mountedPath(Source), Target, ReadOnly }
      : mount
  }
  return { ...host, Mounts: (host.Mounts ?? []).map(toBind) }
}
