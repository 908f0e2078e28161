import type { ProbeResults } from '../rpc/prober.ts'
import type { KnownMembers } from './known-members.ts'

/** This many misses in a row are not packet loss, provided that other members answer. */
const MIN_MISSES = 4
/** Serf repeats its suspicion at each probe of a dead member, so an older one has expired. */
const SUSPICION_TTL_MS = 30_000
const NONE: ReadonlySet<string> = new Set()

type SuspectInput = {
  known: KnownMembers
  probes: Pick<ProbeResults, 'of'>
  /** When Serf last logged that a member did not answer, in unix ms. */
  suspectedAt: ReadonlyMap<string, number>
  /** The previous result. */
  before: ReadonlySet<string>
  now: number
}

/**
 * Finds members that answer neither Serf's probes nor ours, while Serf still waits for others to
 * confirm the failure. With two of four hosts down, that takes twice as long as with one.
 */
export const findSuspectedMembers = ({
  known,
  probes,
  suspectedAt,
  before,
  now,
}: SuspectInput): ReadonlySet<string> => {
  const alive = [...known.values()].filter(({ status }) => status === 'alive')
  const countMisses = ({ id }: { id: string }): number => probes.of(id).misses
  const silent = alive.filter((member) => countMisses(member) >= MIN_MISSES)
  if (silent.length === 0) return NONE
  // Occasional misses of other members indicate a lossy network, where silence proves less. If all
  // are silent, this node is the isolated one, perhaps briefly. Both cases are left to Serf.
  const isLossy = alive.some(
    (member) => countMisses(member) > 0 && countMisses(member) < MIN_MISSES,
  )
  const isIsolated = silent.length === alive.length
  // A member that has never answered may be behind a firewall that only lets gossip through.
  const isSuspectedBySerf = ({ id }: { id: string }): boolean => {
    const [at = 0, { hasAnswered, answeredAt }] = [suspectedAt.get(id), probes.of(id)]
    return hasAnswered && at > answeredAt && now - at < SUSPICION_TTL_MS
  }
  const suspected = silent
    .filter(isSuspectedBySerf)
    .filter((member) => before.has(member.id) || !(isLossy || isIsolated))
  return new Set(suspected.map(({ id }) => id))
}
