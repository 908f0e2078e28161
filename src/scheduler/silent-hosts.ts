// Finds the hosts whose router answers no other router. That is known seconds before Serf's verdict.
import type { ClusterState } from './state.ts'

export const listSilentPeers = ({ hosts }: ClusterState, id: string): readonly string[] =>
  hosts.get(id)?.network?.silentPeers ?? []

/**
 * The hosts that every witness reports as silent. The witnesses are the hosts that are `present` in
 * gossip and answer `self`. They must be a majority, or the fault may be their own.
 */
export const findSilentHosts = (
  state: ClusterState,
  self: string,
  present: readonly string[],
): string[] => {
  const candidates = listSilentPeers(state, self)
  const witnesses = present.filter((id) => !candidates.includes(id))
  if (2 * witnesses.length <= state.hosts.size) return []
  return candidates.filter((id) =>
    witnesses.every((witness) => listSilentPeers(state, witness).includes(id)),
  )
}
