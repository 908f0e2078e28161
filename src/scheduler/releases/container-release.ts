import { replicaService } from '../../lib/replica-key.ts'
import type { ContainerRelease } from '../../runtime/logs/log-keeper.ts'
import { findRunRecord } from '../jobs/run-status.ts'
import type { ClusterState } from '../state.ts'

/**
 * The latest release with a container's version, even one that has failed. The `specHash` of a
 * job's container is the id of its run.
 */
export const findContainerRelease = (
  state: ClusterState,
  { host, key, specHash }: { host: string; key: string; specHash: string },
): ContainerRelease => {
  const version = findRunRecord(state, key, host, specHash)?.version ?? specHash
  const { releases = [] } = state.histories.get(replicaService(key)) ?? {}
  const release = releases.findLast((each) => each.version === version)
  return { version, ...(release && { release: release.number, release_id: release.id }) }
}
