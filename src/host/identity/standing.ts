// Whether a machine that has changed may act as the host whose identity it has. Pure.
import type { HostStoreData } from '../../runtime/replicas/host-store.ts'
import {
  type Contender,
  findSuperior,
  findTwins,
  hasMetCluster,
  isPresent,
  type Membership,
  RANK_TAG,
  UNCONFIRMED_RANK,
} from './twins.ts'

/** A clone and its original are often switched on together. */
export const ORIGINAL_GRACE_MS = 10_000
/** Then the host starts without its peers, and yields if it meets a twin later. */
export const JOIN_TIMEOUT_MS = 20_000

type SavedStanding = Pick<HostStoreData, 'standing' | 'generation'>

export type Arrival = {
  self: Pick<Contender, 'id' | 'addr'>
  hostId: string
  expectsPeers: boolean
  /** False if the hardware is known to be the same, or nothing is known of an earlier machine. */
  mayBeCopy: boolean
}

/** For a changed machine that has not started anything yet. Undefined: it must wait. */
export const judgeArrival = (
  { self, hostId, expectsPeers, mayBeCopy }: Arrival,
  membership: Membership,
  waitedMs: number,
): 'clone' | 'start' | undefined => {
  const twins = findTwins(self, hostId, membership)
  if (twins.some((twin) => isPresent(twin, membership))) return 'clone'
  // Either it answers, or Serf declares it dead.
  if (twins.length > 0) return undefined
  if (!expectsPeers || waitedMs >= JOIN_TIMEOUT_MS) return 'start'
  const hasWaited = !mayBeCopy || waitedMs >= ORIGINAL_GRACE_MS
  return hasWaited && hasMetCluster(self, membership) ? 'start' : undefined
}

/**
 * For a member that acts as the host. Returns `saved` itself if nothing changes. A machine that takes
 * the host's place gets the next generation, so it keeps the host, and the data written since, if the
 * earlier machine returns.
 */
export const nextStanding = (
  saved: SavedStanding,
  self: Contender,
  hostId: string,
  membership: Membership,
): SavedStanding => {
  if (findSuperior(self, membership)) return { generation: saved.generation, standing: 'clone' }
  const isConfirmed =
    saved.standing === 'unconfirmed' &&
    hasMetCluster(self, membership) &&
    findTwins(self, hostId, membership).length === 0
  return isConfirmed ? { generation: (saved.generation ?? 0) + 1, standing: undefined } : saved
}

export const rankOf = ({ standing, generation = 0 }: SavedStanding): number =>
  standing === 'unconfirmed' ? UNCONFIRMED_RANK : generation

export const rankTags = (saved: SavedStanding) => ({
  [RANK_TAG]: rankOf(saved) === 0 ? undefined : String(rankOf(saved)),
})
