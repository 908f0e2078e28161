// What a restore refuses before it changes anything, and what it asks. Pure.

import { CommandError } from '../../../lib/command-error.ts'
import { isInProject, splitServiceKey } from '../../../lib/replica-key.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'
import type { ProjectMount } from '../../../spec/compose/project-paths.ts'
import { listKeepers } from '../../../spec/compose/replicated-volumes.ts'
import { listVolumeKeys } from '../../../spec/compose/standby.ts'
import { isSystemPath } from '../../../spec/container/mount-path.ts'
import { BACKUP_SERVICE, type BackupSettings } from '../../../spec/service/backup.ts'
import { parseReplicaCopy } from '../../../spec/service/replicated-volumes.ts'
import type { Specs } from '../../../spec/service/service-spec.ts'
import type { BackupRestorePlan } from './plan-backup-restore.ts'
import type { Outage } from './plan-outage.ts'

/** A dump overwrites a folder too, if its database is in one. */
export const listOverwrittenPaths = (
  { paths, dumped }: BackupRestorePlan,
  mounts: readonly ProjectMount[],
): string[] => [
  ...paths.map(({ path }) => path),
  ...mounts.flatMap(({ service, isReadOnly, source, path = source }) =>
    dumped.includes(service) && !isReadOnly && !isSystemPath(source) ? path : [],
  ),
]

/** The services of the file that use or keep the volumes of which these are copies. */
export const listReplicators = (
  project: ComposeProject,
  copies: readonly { name: string }[],
): string[] => {
  const keys = Object.entries(project.volumes ?? {}).flatMap(([key, { name }]) =>
    copies.some((each) => parseReplicaCopy(each.name)?.volume === name) ? key : [],
  )
  const users = Object.entries(project.services).flatMap(([name, service]) =>
    listVolumeKeys(service).some((key) => keys.includes(key)) ? name : [],
  )
  return [...users, ...listKeepers(project, keys)]
}

/** The users of a replicated volume come back from the file, which after a rollback has the bad release. */
export const refuseChangedUsers = (
  users: readonly string[],
  deployed: Specs,
  written: Specs,
): void => {
  const changed = users.filter((name) => deployed[name]?.version !== written[name]?.version)
  if (changed.length === 0) return
  throw new CommandError(
    'conflict',
    `the restore would deploy ${changed.join(', ')} anew, but the files differ from what is deployed`,
    {
      hint: [
        { text: 'if the files are right, first run', command: 'serfnode up' },
        {
          text: 'otherwise check out the deployed ones, or first run',
          command: `serfnode down ${users.join(' ')}`,
        },
      ],
    },
  )
}

/** Even new servers may reach the data of this service. */
export const hasOutsideData = (
  service: string,
  { services, volumes = {} }: ComposeProject,
  { commands }: Pick<BackupSettings, 'commands'>,
): boolean =>
  commands[service]?.external === true ||
  listVolumeKeys(services[service] ?? {}).some(
    (key) => volumes[key]?.driver ?? volumes[key]?.driver_opts,
  )

/** A service is created from the Compose file to give such a path its place. */
export const refuseUnmountedPaths = (
  { paths, created }: BackupRestorePlan,
  mounts: readonly ProjectMount[],
): void => {
  const isMounted = (wanted: string): boolean =>
    mounts.some(({ source, path = source, isReadOnly }) => path === wanted && !isReadOnly)
  const lost = paths.find(
    ({ path, services }) => services.every((name) => created.includes(name)) && !isMounted(path),
  )
  if (lost)
    throw new CommandError(
      'conflict',
      `cannot restore ${lost.path}: no service mounts it for writing`,
      {
        hint: `restore the other services by name, and read ${lost.file} with restic, as docs/reference/backups.md shows`,
      },
    )
}

/** A restore into another project changes nothing that the original has, and deploys nothing but a scratch copy. */
export const refuseOtherProject = (
  original: string,
  { dumped, created, started }: BackupRestorePlan,
  { writers }: Outage,
  { project, commands }: Pick<BackupSettings, 'project' | 'commands'>,
  { isCopy, hasData }: { isCopy: boolean; hasData: boolean },
): void => {
  const refuse = (reason: string, hint: CommandError['hint']): never => {
    throw new CommandError('conflict', `cannot restore as ${project}: ${reason}`, { hint })
  }
  if (project === original) refuse('that is the name of this project', 'leave out --as')
  const external = dumped.find((name) => commands[name]?.external)
  if (external)
    refuse(
      `${external} would load its dump into the database of ${original}`,
      'restore the other services by name',
    )
  const sharer = !isCopy && writers.find((key) => isInProject(key, original))
  if (sharer)
    refuse(`${sharer} uses its data too`, `give ${project} folders and volumes of its own`)
  const absent = [...created, ...started]
  if (isCopy ? hasData : absent.length > 0)
    refuse(
      isCopy
        ? 'it has data, and is not deployed'
        : `${absent.join(', ')} is not deployed with that data`,
      [
        { text: 'first deploy it with', command: `serfnode up -p ${project}` },
        { text: 'or delete it with', command: `serfnode down -v -p ${project}` },
      ],
    )
}

export const describeConsequence = (
  { items }: BackupRestorePlan,
  { writers, databases }: Outage,
  backup: string,
  { project, discardCurrent }: { project: string; discardCurrent?: boolean | undefined },
): string => {
  const stopped = [...writers, ...databases]
    .map((key) => (isInProject(key, project) ? splitServiceKey(key)[1] : key))
    .filter((name) => name !== BACKUP_SERVICE)
  return [
    `in ${project}, these will be replaced by ${backup}: ${items.join(', ')}`,
    stopped.length > 0 && `${stopped.join(', ')} will be stopped meanwhile`,
    discardCurrent
      ? 'of the present data, only that in volumes is kept'
      : 'the present data is saved first',
  ]
    .filter(Boolean)
    .join('; ')
}
