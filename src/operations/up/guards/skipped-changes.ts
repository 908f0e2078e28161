import type { ObservedUp } from '../observe/observe-deploy.ts'
import { type UpVerdict, warning } from '../plan/verdict.ts'

/** `--no-recreate` keeps the release, so unlike in Compose, new replicas lack the changes too. */
export const warnOfSkippedChanges = ({ preview }: Pick<ObservedUp, 'preview'>): UpVerdict[] =>
  (preview?.services ?? []).flatMap(({ name, skipped_changes }) =>
    skipped_changes
      ? warning(
          `the changes to ${name} (${skipped_changes.join(', ')}) are not deployed, not even to new replicas; to deploy them, run up without --no-recreate`,
        )
      : [],
  )
