import type { ListedMember } from '../catalog/member.ts'
import type { ProbeResults } from '../rpc/prober.ts'

type FlapFilterOptions = {
  /** Whether the catalog shows this member as failed. */
  hasFailed(name: string): boolean
  probes: Pick<ProbeResults, 'of'>
  now(): number
}

/** This many misses in a row are not just packet loss. */
const MIN_MISSES = 3
/** Serf detects an unreachable member sooner. One that stays alive this long is reached somehow. */
const MAX_SUPPRESSION_MS = 120_000

/**
 * A host behind NAT can join others but accepts no connections. Serf declares it failed and sees it
 * rejoin, twice a minute. This filter keeps such a member failed until it has answered a probe.
 */
export const createFlapFilter = ({ hasFailed, probes, now }: FlapFilterOptions) => {
  const aliveSince = new Map<string, number>()
  return (listed: ListedMember): ListedMember => {
    const { name, status } = listed
    const { hasAnswered, misses } = probes.of(name)
    const isFlapping = status === 'alive' && !hasAnswered && misses >= MIN_MISSES && hasFailed(name)
    if (!isFlapping) {
      aliveSince.delete(name)
      return listed
    }
    const since = aliveSince.get(name) ?? now()
    aliveSince.set(name, since)
    return now() - since < MAX_SUPPRESSION_MS ? { ...listed, status: 'failed' } : listed
  }
}
