import { replicaService } from '../../lib/replica-key.ts'
import type { ContainerRelease } from '../../runtime/logs/log-keeper.ts'
import { findRunRecord } from '../jobs/run-status.ts'
import type { ClusterState } from '../state.ts'

const CLOCK_SKEW_MS = 1_000

/**
 * The release from which a container was created, even one that has failed. The `specHash` of a
 * job's container is the id of its run.
 */
export const findContainerRelease = (
  state: ClusterState,
  {
    host,
    key,
    specHash,
    createdAt,
  }: { host: string; key: string; specHash: string; createdAt: number },
): ContainerRelease => {
  const version = findRunRecord(state, key, host, specHash)?.version ?? specHash
  const { releases = [] } = state.histories.get(replicaService(key)) ?? {}
  const matches = releases.filter((each) => each.version === version)
  // A rollback to this version may be younger than the container.
  const release = matches.findLast(({ at = 0 }) => at <= createdAt + CLOCK_SKEW_MS) ?? matches[0]
  return { version, ...(release && { release: release.number, release_id: release.id }) }
}
