// Up to 1.1.0. Such hosts recorded releases without their deploys.
import type { DeployView, ReleaseView } from '../../views/release-view.ts'

/** Whether an older host has deployed since `last`, the last deploy that is recorded. */
export const hasUnrecordedDeploy = (
  releases: readonly ReleaseView[],
  last: DeployView | undefined,
): boolean =>
  releases.some(
    ({ deploy, rollback_to, time = '' }) =>
      deploy === undefined && rollback_to === undefined && time > (last?.time ?? ''),
  )
