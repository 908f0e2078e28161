// The volumes of a Compose file that tie no service to a host: replicated ones, and network shares.

import { isNetworkShare } from '../container/network-share.ts'
import {
  copyService,
  MOUNT_LABEL,
  mountService,
  type ReplicatedMount,
} from '../service/replicated-volumes.ts'
import type { ComposeMount, ComposeProject, ComposeService } from './model.ts'
import { volumeName } from './mounts.ts'
import { type Finding, findIf } from './parse/context.ts'

/** Its services are `PROJECT-KEY-copy-N` in DNS, whose names have at most 63 characters. */
const MAX_NAME_LENGTH = 63 - '--copy-1'.length

export const isReplicated = (project: Pick<ComposeProject, 'volumes'>, key = ''): boolean =>
  project.volumes?.[key]?.['x-serfnode']?.replicated === true

export const listReplicatedVolumes = ({
  volumes = {},
}: Pick<ComposeProject, 'volumes'>): string[] =>
  Object.values(volumes).flatMap(({ name, 'x-serfnode': own }) => (own?.replicated ? name : []))

/** The services that `up` may add for those of these volumes that are replicated. */
export const listKeepers = (
  project: ComposeProject,
  keys = Object.keys(project.volumes ?? {}),
): string[] =>
  keys.flatMap((key) => (isReplicated(project, key) ? [copyService(key), mountService(key)] : []))

/** Only `up` adds the service that mounts it, and only where the volume has its copies. */
const findMount = (project: ComposeProject, mount: ComposeMount): ReplicatedMount | undefined => {
  const { type, source: key = '' } = mount
  const service = mountService(key)
  const { labels, deploy } = project.services[service] ?? {}
  if (type !== 'volume' || labels?.[MOUNT_LABEL] === undefined) return undefined
  return { volume: volumeName(project, key), service, is_shared: deploy?.mode === 'global' }
}

export const listReplicatedMounts = (
  project: ComposeProject,
  { volumes = [] }: ComposeService,
): ReplicatedMount[] => [
  ...new Map(
    volumes.flatMap((mount) => findMount(project, mount) ?? []).map((each) => [each.volume, each]),
  ).values(),
]

export const mountsShare = (project: ComposeProject, { type, source = '' }: ComposeMount) => {
  const { driver, driver_opts } = project.volumes?.[source] ?? {}
  return type === 'volume' && isNetworkShare({ Name: driver, Options: driver_opts })
}

/** Each host would see the same files there. */
export const isOnAllHosts = (project: ComposeProject, mount: ComposeMount): boolean =>
  findMount(project, mount) !== undefined || mountsShare(project, mount)

/** Its users expect company, so an update may start a new container beside the old one. */
export const isSharedMount = (project: ComposeProject, mount: ComposeMount): boolean =>
  findMount(project, mount)?.is_shared === true

/** The paths of the findings are relative to the service. `all` has the services of all profiles. */
export const findReplicationConflicts = (
  service: ComposeService,
  project: ComposeProject,
  all: ComposeProject['services'],
): Finding[] =>
  (service.volumes ?? []).flatMap(({ type, source: key = '', volume: options }, index) => {
    const { external, driver, driver_opts, 'x-serfnode': settings } = project.volumes?.[key] ?? {}
    if (type !== 'volume' || !settings?.replicated) return []
    const taken = [copyService(key), mountService(key)].find((name) => Object.hasOwn(all, name))
    const conflicts = [
      settings.standby && 'needs no standby copy; remove standby',
      (external || driver || driver_opts) &&
        'is created by Serfnode; remove external, driver and driver_opts',
      service['x-serfnode']?.members &&
        'cannot be the volume of members, which each have their own',
      options?.subpath && 'is mounted whole; in place of subpath, use a volume for each folder',
      taken && `gets a service ${taken}; rename yours`,
      !/^[a-z\d][\w-]*$/i.test(key) && 'needs a key of letters, digits, "_" and "-"',
      `${project.name}${key}`.length > MAX_NAME_LENGTH &&
        `needs a key that has at most ${MAX_NAME_LENGTH} characters together with the project's name`,
    ]
    return conflicts.flatMap((conflict) =>
      findIf(conflict, ['volumes', `${index}`], `the replicated volume ${key} ${conflict}`),
    )
  })
