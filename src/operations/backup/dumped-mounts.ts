// Which mounts of a service its dump replaces. Whatever is not known to be in the dump is stored as files. Pure.
import { isWithin } from '../../spec/container/mount-path.ts'
import type { DumpSettings } from '../../spec/service/backup.ts'
import { parseMemberVolume } from '../../spec/service/members.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'

/** Where the usual images keep a database, and nothing else. */
const DATABASE_FOLDERS = [
  '/var/lib/postgresql',
  '/var/lib/mysql',
  '/data/db',
  ...['postgresql', 'mariadb', 'mysql', 'mongodb'].map((name) => `/bitnami/${name}`),
]

/** `target` is the mount's path in the container. */
export const isDumped = (
  target: string | undefined,
  spec: ServiceSpec | undefined,
  dump: DumpSettings | undefined,
): boolean => {
  if (target === undefined || !spec || !dump) return false
  if (dump.replaces) return dump.replaces.some((path) => isWithin(target, path))
  const { members, container } = spec
  const pgData = container.Env?.find((entry) => entry.startsWith('PGDATA='))?.slice(7)
  return (
    DATABASE_FOLDERS.some((folder) => isWithin(target, folder)) ||
    (pgData !== undefined && isWithin(pgData, target)) ||
    (members?.volumes.length === 1 && target === findTarget(members.volumes[0] ?? '', spec))
  )
}

/** Where a service mounts a named volume, which may be that of one member. */
export const findTarget = (volume: string, spec: ServiceSpec | undefined): string | undefined => {
  const names = [volume, spec?.members && parseMemberVolume(volume)?.volume]
  return spec?.host.Mounts?.find(({ Source }) => Source && names.includes(Source))?.Target
}
