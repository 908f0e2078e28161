// Notices that this host's disk is older than its standby copies, as when a server is restored from a
// snapshot. The host's own record then comes back from its peers with a copy that it never began, or the
// record of the copy's host has one.

import { currentGeneration } from '../custody/handovers.ts'
import { volumeNames } from '../custody/records.ts'
import type { ClusterState } from '../state.ts'
import type { ClusterView } from '../view.ts'

/** `saved` is the state that this node had at its start. Returns each such volume's name once. */
export const createRewindDetector = (saved: ClusterState, self: string) => {
  const listSeries = ({ custody }: ClusterState) => custody.hosts.get(self)?.standbys ?? []
  let known = listSeries(saved)

  return (state: ClusterState): string[] => {
    const unknown = listSeries(state).filter(
      ({ id, to = '', copy, generation, volumes, isEnded }) =>
        Math.max(copy?.attempt ?? 0, state.custody.hosts.get(to)?.received?.[id] ?? 0) >
          (known.find((each) => each.id === id)?.attempts ?? 0) &&
        generation === currentGeneration(state, volumes) &&
        !isEnded,
    )
    known = listSeries(state)
    return unknown.flatMap(({ volumes }) => volumeNames(volumes))
  }
}

/** The field `received` of this host's record. */
export const trackReceived = (
  { self, state }: ClusterView,
  known: Readonly<Record<string, number>> = {},
): Record<string, number> | undefined => {
  const entries = [...state.custody.hosts.values()]
    .flatMap(({ standbys }) => standbys)
    .filter(({ to }) => to === self)
    .map(({ id, copy }) => [id, Math.max(copy?.attempt ?? 0, known[id] ?? 0)] as const)
  return entries.length > 0 ? Object.fromEntries(entries) : undefined
}
