import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { toServiceKey } from '../../../lib/replica-key.ts'
import { shellQuote } from '../../../lib/strings.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import type { RecoveryWindow } from '../../../operations/backup/archive/archive-windows.ts'
import { formatTime } from '../../../operations/backup/archive/choose-recovery.ts'
import {
  type Backup,
  describeBackupNotes,
  sizeOf,
} from '../../../operations/backup/backup-catalog.ts'
import {
  openWorker,
  refuseOldWorker,
  requireBackupSettings,
} from '../../../operations/backup/open-worker.ts'
import {
  type BackupRestoreRequest,
  openRestore,
  restoreBackup,
} from '../../../operations/backup/restore/restore-backup.ts'
import { findOrStartHost } from '../../../operations/hosts/host-node.ts'
import {
  type ProjectOptions,
  requireProject,
  resolveProject,
} from '../../../operations/project/find-project.ts'
import { askUnless } from '../../../operations/streams/confirm.ts'
import { BACKUP_SERVICE } from '../../../spec/service/backup.ts'
import { checkProjectName } from '../../../spec/service/schema.ts'
import { formatSize } from '../../../spec/units.ts'
import { formatUtc } from '../../../views/text/format.ts'
import { argument, defineCommand, jsonOption, option } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'
import { type Column, renderTable } from '../../output/table.ts'
import { runJobNow } from './jobs.ts'

const COLUMNS: Column<Backup>[] = [
  { title: 'BACKUP', value: ({ id }) => id, rank: 0, overflow: 'never' },
  { title: 'TAKEN', value: ({ time }) => formatUtc(time), rank: 0, overflow: 'never' },
  { title: 'KIND', value: ({ kind }) => kind, rank: 1, overflow: 'never' },
  { title: 'SIZE', value: (backup) => formatSize(sizeOf(backup)), rank: 1, overflow: 'never' },
  { title: 'SERIES', value: ({ series }) => series, rank: 2, overflow: 'never' },
  { title: 'NOTE', value: describeBackupNotes, rank: 3, overflow: 'below', optional: true },
]

const WINDOW_COLUMNS: Column<RecoveryWindow>[] = [
  { title: 'SERVICE', value: ({ service }) => service, rank: 0, overflow: 'never' },
  { title: 'ANY TIME FROM', value: ({ from }) => formatTime(from), rank: 0, overflow: 'never' },
  { title: 'UNTIL', value: ({ until }) => formatTime(until), rank: 0, overflow: 'never' },
  { title: 'ARCHIVE', value: ({ archive }) => archive, rank: 1, overflow: 'never' },
]

export const backupLs = defineCommand<ProjectOptions & { json?: boolean; windows?: boolean }>({
  summary: "list the project's off-site backups",
  description:
    'Reads the repository that x-serfnode.backup names, so it also works on a new cluster, and starts a node if the host has none. The oldest comes first, and times are in UTC. Below them are the windows, in which restore --at can return to any time. See docs/data/backups.md.',
  arguments: [],
  options: [
    option('--windows', 'list only the windows; --json otherwise has only the backups'),
    ...projectOptions(),
    jsonOption(),
  ],
  examples: [['serfnode backup ls', 'the same as: serfnode backup']],
  runsIn: 'anywhere',
  run: async ({ json, windows: isOnlyWindows, ...options }, context) => {
    const { out, err } = context
    const project = await requireProject(options, context, 'backup ls', {
      runsEnvCommand: true,
      skipsEnvFiles: true,
      neededKey: ['x-serfnode', 'backup'],
    })
    const [settings, host] = [await requireBackupSettings(project), await findOrStartHost(context)]
    const worker = await openWorker(settings, host, context)
    const services = settings.archived ?? []
    const readWindows = async (): Promise<readonly RecoveryWindow[]> => {
      await refuseOldWorker(host, 'the windows')
      return worker('windows', { services })
    }
    const printWindows = (windows: readonly RecoveryWindow[]): void => {
      if (json) out.print(JSON.stringify(windows, null, 2))
      else if (windows.length > 0)
        out.write(`${isOnlyWindows ? '' : '\n'}${renderTable(WINDOW_COLUMNS, windows, out)}`)
      else
        err.line(
          `${project.name} has no archive with a base backup${services.length > 0 ? ' yet' : ''}`,
        )
    }
    const printBackups = (backups: readonly Backup[]): void => {
      if (json) out.print(JSON.stringify(backups, null, 2))
      else if (backups.length > 0) out.write(renderTable(COLUMNS, backups, out))
      else
        err.line(
          `${project.name} has no backup; take one with: ${commandPrefix(context)} backup now`,
        )
    }
    if (isOnlyWindows)
      return readWindows()
        .then(printWindows)
        .then(() => 0)
    // The archive begins before the first backup has created the repository, so it is shown if that is missing.
    const [listed, windows] = await Promise.allSettled([
      worker('list', { skipsUnreadable: true }).then(printBackups),
      settings.archived && !json ? readWindows() : undefined,
    ])
    context.signal.throwIfAborted()
    if (windows.status === 'rejected') warn(err, describeError(windows.reason))
    else if (windows.value) printWindows(windows.value)
    if (listed.status === 'rejected') throw listed.reason
    return 0
  },
})

export const backupNow = defineCommand<ProjectOptions & { detach?: boolean }>({
  summary: 'take an off-site backup now',
  description:
    'Runs the job that up has deployed, with the settings of that up, and waits for it. It fails unless the backup is complete. The backup goes on if you close the command. To follow its progress: serfnode logs -f serfnode-backup',
  arguments: [],
  options: [option('-d, --detach', 'do not wait for it'), ...projectOptions()],
  examples: [['serfnode backup now', 'before a risky update']],
  runsIn: 'anywhere',
  run: async ({ detach, ...options }, context) => {
    const { name } = await resolveProject(options, context, 'backup now')
    const host = await requireHost(context)
    const { jobs = [] } = await host.hosts()
    if (!jobs.some(({ project, service }) => project === name && service === BACKUP_SERVICE))
      throw new CommandError('not-found', `${name} is not deployed with backups`, {
        hint: [
          {
            text: 'set x-serfnode.backup as docs/data/backups.md shows, and run',
            command: 'serfnode up',
          },
        ],
      })
    return runJobNow(host, toServiceKey(name, BACKUP_SERVICE), detach, context)
  },
})

type RestoreOptions = ProjectOptions &
  Omit<BackupRestoreRequest, 'as' | 'flags'> & { as?: string; yes?: boolean }

/** Advice that lacked one of these would act on another project. */
const listProjectFlags = (options: ProjectOptions, as: string | undefined): string[] =>
  Object.entries({
    '-f': options.file,
    '-p': options.projectName,
    '--project-directory': options.projectDirectory,
    '--env-file': options.envFile,
    '--profile': options.profile,
    '--as': as,
  }).flatMap(([flag, values]) =>
    [values ?? []].flat().map((value) => `${flag} ${shellQuote(value)}`),
  )

export const backupRestore = defineCommand<RestoreOptions>({
  summary: 'restore a project or a service from an off-site backup',
  description:
    "First loads the dumps into a scratch copy, while the site runs. Then stops the services that write, saves their present data as another backup, restores, runs the migrations, and starts them again. After a failure it puts the present data back. On a new cluster it needs only the project's folder, and comes before the first up. See docs/data/backups.md.",
  arguments: [argument('[service]', 'default: the whole project')],
  options: [
    option('--from <backup>', 'an id from serfnode backup ls; default: the newest'),
    option(
      '--at <time>',
      'for the PostgreSQL recipe: such as "2027-01-05 14:02", in this machine\'s time zone unless it names one, or latest',
    ),
    option('--archive <id>', 'with --at: one from serfnode backup ls, if several fit'),
    option('--database <name>', 'only this database of a service with backup: postgres'),
    option('--as <project>', 'give the data to a project of this name, and leave this one alone'),
    option('--discard-current', 'do not save the present data first'),
    option('--skip-rehearsal', 'do not load the dumps into a scratch copy first'),
    option('-y, --yes', 'do not ask before replacing data'),
    ...projectOptions(),
  ],
  examples: [
    ['serfnode backup restore', 'all data of the project, as of its newest backup'],
    ['serfnode backup restore db --from 3f9a1c2e', 'one service, from an earlier backup'],
    ['serfnode backup restore db --at "2027-01-05 14:02"', 'the PostgreSQL recipe, as it was then'],
    ['serfnode backup restore db --database shop', 'one database, while the other apps run'],
    ['serfnode backup restore db --as lookup', 'a second database with the data of last night'],
  ],
  runsIn: 'anywhere',
  run: async (
    {
      yes,
      service,
      database,
      from,
      at,
      archive,
      as: name,
      discardCurrent,
      skipRehearsal,
      ...options
    },
    context,
  ) => {
    const load = (projectName: string | undefined) =>
      requireProject(
        { ...options, ...(projectName && { projectName }) },
        context,
        'backup restore',
        { runsEnvCommand: true },
      )
    const project = await load(undefined)
    const as = name === undefined ? undefined : await load(checkProjectName(name))
    const request = {
      service,
      database,
      from,
      at,
      archive,
      as,
      discardCurrent,
      skipRehearsal,
      flags: listProjectFlags(options, name),
    }
    const consent = askUnless(yes, `${commandPrefix(context)} ${context.argv.join(' ')}`, context)
    const opened = await openRestore(project, request, context)
    await restoreBackup(project, request, opened, consent, context).finally(opened.close)
    return 0
  },
})
