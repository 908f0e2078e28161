// Up to 1.1.0, for running hosts and stored data. 1.0.0 keeps no history, and 1.1.0 keeps releases
// without their deploys.
import { lacksHistory } from '../../connect/legacy/missing-routes.ts'
import { isOwnNodeAtLeast } from '../../connect/legacy/request-fields.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { DeployView, ReleaseView } from '../../views/release-view.ts'

type Cluster = Pick<PlacementView, 'self' | 'hosts'>

/** Throws CommandError `conflict`. `lack` is what the node does not do: `cannot do a dry run`. */
export const requireHistory = (cluster: Cluster, lack: string): void => {
  if (!isOwnNodeAtLeast(cluster, '1.1.0')) throw refusal(lack)
}

/** Throws CommandError `conflict`. */
export const requireDeploys = (cluster: Cluster): void => {
  if (!isOwnNodeAtLeast(cluster, '1.9.4')) throw refusal('rolls back only services that you name')
}

const refusal = (lack: string): CommandError => {
  const { message, hint } = lacksHistory(lack)
  return new CommandError('conflict', message, { hint })
}

/** Whether an older host has deployed since `last`, the last deploy that is recorded. */
export const hasUnrecordedDeploy = (
  releases: readonly ReleaseView[],
  last: DeployView | undefined,
): boolean =>
  releases.some(
    ({ deploy, rollback_to, time = '' }) =>
      deploy === undefined && rollback_to === undefined && time > (last?.time ?? ''),
  )
