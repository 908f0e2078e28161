import type { ListedMember } from '../catalog/member.ts'
import type { ProbeResults } from '../rpc/prober.ts'

export type FlapFilterOptions = {
  /** Whether a member of this name is shown as failed. */
  hasFailed(name: string): boolean
  probes: Pick<ProbeResults, 'of'>
  now(): number
}

/** So many are no lost packets. */
const MISSES = 3
/** Serf finds out sooner whom it does not reach; who is still there is reached in another way. */
const MOST_MS = 120_000

/**
 * A host behind NAT joins others, and nobody can open a connection to it: Serf has it fail, and come back
 * when it joins again, twice a minute. Such a member stays failed here until it has answered once.
 */
export const createFlapFilter = ({ hasFailed, probes, now }: FlapFilterOptions) => {
  const aliveSince = new Map<string, number>()
  return (listed: ListedMember): ListedMember => {
    const { name, status } = listed
    const { hasAnswered, misses } = probes.of(name)
    const isOut = status === 'alive' && !hasAnswered && misses >= MISSES && hasFailed(name)
    if (!isOut) {
      aliveSince.delete(name)
      return listed
    }
    const since = aliveSince.get(name) ?? now()
    aliveSince.set(name, since)
    return now() - since < MOST_MS ? { ...listed, status: 'failed' } : listed
  }
}
