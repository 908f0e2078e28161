import type { ProbeResults } from '../rpc/prober.ts'
import type { KnownMembers } from './known-members.ts'

/** So many rounds in a row without any answer are no lost packets, where others answer. */
const MISSES = 4
/** Serf says it again at each probe of one who is dead; what it has not said for so long is over. */
const SUSPECTED_MS = 30_000
const NOBODY: ReadonlySet<string> = new Set()

export type SuspectInput = {
  known: KnownMembers
  probes: Pick<ProbeResults, 'of'>
  /** When Serf last had no answer of a member, unix ms. */
  suspectedAt: ReadonlyMap<string, number>
  /** Who was doubted until now. */
  before: ReadonlySet<string>
  now: number
}

/**
 * Members that are as good as dead while Serf still waits for somebody to confirm it: neither its probes
 * nor ours are answered. With two of four hosts gone it waits twice as long as with one.
 */
export const findSuspectedMembers = ({
  known,
  probes,
  suspectedAt,
  before,
  now,
}: SuspectInput): ReadonlySet<string> => {
  const alive = [...known.values()].filter(({ status }) => status === 'alive')
  const missesOf = ({ id }: { id: string }): number => probes.of(id).misses
  const silent = alive.filter((one) => missesOf(one) >= MISSES)
  if (silent.length === 0) return NOBODY
  // Where others miss an answer now and then, the network loses packets, and silence says less. Where
  // all are silent it is this node that is cut off, maybe for a moment: that is left to Serf.
  const isLossy = alive.some((one) => missesOf(one) > 0 && missesOf(one) < MISSES)
  const isCutOff = silent.length === alive.length
  // Who never answered may be behind a firewall that lets only Serf through.
  const isSuspected = ({ id }: { id: string }): boolean => {
    const [at = 0, { hasAnswered, answeredAt }] = [suspectedAt.get(id), probes.of(id)]
    return hasAnswered && at > answeredAt && now - at < SUSPECTED_MS
  }
  const doubted = silent
    .filter(isSuspected)
    .filter((one) => before.has(one.id) || !(isLossy || isCutOff))
  return new Set(doubted.map(({ id }) => id))
}
