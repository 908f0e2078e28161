// Whether a config or secret can simply be copied into a container, or has to be mounted.

import type { HostConfig } from '../../drivers/docker/container-types.ts'
import { isWithin } from './mount-path.ts'
import { parseBind } from './parse-bind.ts'

/** What the engine mounts into every container when it starts. */
const ENGINE_MOUNTS = ['/dev', '/etc/hostname', '/etc/hosts', '/etc/resolv.conf']

/** Whether the engine would refuse a copy to `path`, or the container would not see it. */
export const isCopyUseless = (host: HostConfig, path: string): boolean =>
  host.ReadonlyRootfs === true ||
  [
    ...ENGINE_MOUNTS,
    ...Object.keys(host.Tmpfs ?? {}),
    ...(host.Mounts ?? []).flatMap(({ Type, Target }) => (Type === 'tmpfs' ? Target : [])),
    ...listMounts(host).flatMap(({ target, isReadOnly }) => (isReadOnly ? target : [])),
  ].some((target) => isWithin(path, target))

/** The entries of `Mounts` and `Binds`. */
export const listMounts = ({
  Mounts = [],
  Binds,
}: HostConfig): { source: string; target: string; isReadOnly: boolean }[] => [
  ...Mounts.map(({ Source = '', Target, ReadOnly = false }) => ({
    source: Source,
    target: Target,
    isReadOnly: ReadOnly,
  })),
  ...(Binds ?? []).map(parseBind),
]
