// Reads a project's backups as `backup ls` does. Only the storage knows them, and not the nodes.

import type { RecoveryWindow } from '../../operations/backup/archive/archive-windows.ts'
import {
  type BackupSurvey,
  describeBackupNotes,
  sizeOf,
} from '../../operations/backup/backup-catalog.ts'
import { readJobSettings } from '../../operations/backup/backup-job.ts'
import { readDeployedSpecs } from '../../operations/backup/deployed-specs.ts'
import { openWorker, refuseOldWorker } from '../../operations/backup/open-worker.ts'
import { formatSize } from '../../spec/units.ts'
import { DashboardError, withDeadline } from '../link.ts'
import { explainError } from '../plain-text.ts'
import type { DashboardBackups } from '../protocol.ts'
import type { ClusterMonitor } from './monitor.ts'

const TIMEOUT_MS = 300_000

/** `id` is that of the project's backup job. Its settings have secrets, and stay in this process. */
export const fetchBackups = (
  cluster: ClusterMonitor,
  id: string,
  signal: AbortSignal,
): Promise<DashboardBackups> =>
  withDeadline(signal, TIMEOUT_MS, async (step) => {
    const { name, job } = cluster.item(id)
    const { host, context } = await cluster.operate(step)
    const spec = job?.backup && (await readDeployedSpecs(host)).get(name)
    if (!spec) throw new DashboardError('not-found', `${name} takes no backups`)
    await refuseOldWorker(host, 'this page')
    const settings = readJobSettings(spec)
    const worker = await openWorker(settings, host, context)
    return toDashboardBackups(
      ...(await Promise.allSettled([
        worker('survey', {}),
        settings.archived ? worker('windows', { services: settings.archived }) : [],
      ])),
    )
  })

/** The repository and the archives fail on their own. */
export const toDashboardBackups = (
  survey: PromiseSettledResult<BackupSurvey>,
  windows: PromiseSettledResult<readonly RecoveryWindow[]>,
): DashboardBackups => ({
  repository: survey.status === 'fulfilled' ? describeRepository(survey.value) : undefined,
  windows: (windows.status === 'fulfilled' ? windows.value : []).map(
    ({ service, from, until }) => ({ service, from, until }),
  ),
  errors: [survey, windows].flatMap((each) =>
    each.status === 'rejected' ? explainError(each.reason) : [],
  ),
})

const describeRepository = ({ backups, rehearsal }: BackupSurvey) => ({
  oldest: backups.find((each) => each.kind === 'complete' && !each.has_failed_rehearsal)?.time,
  rehearsal,
  backups: backups
    .map((backup) => ({
      id: backup.id,
      time: backup.time,
      isFaulty: backup.kind === 'partial' || backup.has_failed_rehearsal === true,
      details: [backup.kind, formatSize(sizeOf(backup)), describeBackupNotes(backup)]
        .filter(Boolean)
        .join(' · '),
    }))
    .reverse(),
})
