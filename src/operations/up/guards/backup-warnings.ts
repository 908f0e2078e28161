import { BACKUP_SERVICE } from '../../../spec/service/backup.ts'
import type { ObservedUp } from '../observe/observe-deploy.ts'
import { type UpVerdict, warning } from '../plan/verdict.ts'

/** A wrong key of the bucket would otherwise show only at night. */
export const warnOfUntriedBackup = ({
  project,
  specs,
  cluster,
}: Pick<ObservedUp, 'project' | 'specs' | 'cluster'>): UpVerdict[] => {
  const job = cluster.jobs?.find((each) => each.project === project.name && each.backup)
  return specs[BACKUP_SERVICE]?.schedule?.backup && !job?.backup?.last_good
    ? [
        warning('no backup of this deployment has succeeded yet', [
          { text: 'once it is up, take the first with', command: 'serfnode backup now' },
        ]),
      ]
    : []
}
