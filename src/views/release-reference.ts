import { findRelease, historyOf } from '../scheduler/releases/lineage.ts'
import type { ClusterState } from '../scheduler/state.ts'
import { nameAmong } from './text/release-id.ts'

/** A version of a service with the release that it is from, as `formatRelease` takes it. */
export const referToRelease = (
  state: ClusterState,
  serviceKey: string,
  version: string,
): { version: string; release?: number; release_name?: string } => {
  const found = findRelease(state, serviceKey, version)
  if (!found) return { version }
  const name = nameAmong(found, historyOf(state, serviceKey).releases)
  return {
    version,
    release: found.number,
    ...(name !== `${found.number}` && { release_name: name }),
  }
}
