import { isDeepStrictEqual } from 'node:util'
import { type ClusterState, hostName, type VersionVector } from './state.ts'

/** Finds the edits that a concurrent edit has overwritten, each with a notice for users. */
export const findLostEdits = (
  before: ClusterState,
  after: ClusterState,
): { serviceKey: string; text: string }[] =>
  [...after.services].flatMap(([serviceKey, kept]) => {
    const lost = before.services.get(serviceKey)
    if (!lost || lost === kept) return []
    const loserId = findUnseenEditor(lost.versionVector, kept.versionVector)
    const winnerId = findUnseenEditor(kept.versionVector, lost.versionVector)
    if (!loserId || !winnerId || isDeepStrictEqual(lost.spec, kept.spec)) return []
    const [loser, winner] = [hostName(after, loserId), hostName(after, winnerId)]
    return {
      serviceKey,
      text: `${serviceKey} was changed on ${loser} and on ${winner} at once; the later change, on ${winner}, is kept`,
    }
  })

/** A host with an edit in `vector` that `other` does not include. */
const findUnseenEditor = (vector: VersionVector, other: VersionVector): string | undefined =>
  Object.keys(vector).find((hostId) => (vector[hostId] ?? 0) > (other[hostId] ?? 0))
