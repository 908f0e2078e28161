// Notices that this host's disk is older than its standby copies, as when a server is restored from a
// snapshot. The host's own record then comes back from its peers, with a copy that it never began.

import { currentGeneration } from '../custody/handovers.ts'
import { volumeNames } from '../custody/records.ts'
import type { ClusterState } from '../state.ts'

/** `saved` is the state that this node had at its start. Returns each such volume's name once. */
export const createRewindDetector = (saved: ClusterState, self: string) => {
  const listSeries = ({ custody }: ClusterState) => custody.hosts.get(self)?.standbys ?? []
  let known = listSeries(saved)

  return (state: ClusterState): string[] => {
    const unknown = listSeries(state).filter(
      ({ id, copy, generation, volumes, isEnded }) =>
        (copy?.attempt ?? 0) > (known.find((each) => each.id === id)?.attempts ?? 0) &&
        generation === currentGeneration(state, volumes) &&
        !isEnded,
    )
    known = listSeries(state)
    return unknown.flatMap(({ volumes }) => volumeNames(volumes))
  }
}
