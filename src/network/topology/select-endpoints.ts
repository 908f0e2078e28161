// Which containers get new connections, and which are listed in DNS.
import type { TopologyEndpoint } from './topology.ts'

type Candidate = Pick<TopologyEndpoint, 'state' | 'location' | 'isSecondary'>

const BACKEND_ORDER = { ready: 0, running: 1, draining: 2, reserved: 3 }
/** Peers find each other by DNS before they are healthy, so readiness does not matter there. */
const LISTING_ORDER = { ...BACKEND_ORDER, running: BACKEND_ORDER.ready }

/**
 * The ready containers on hosts that are up. Without any, the next best: a program may answer before
 * it is healthy, and the containers of a lost host still run if only its node is away. A secondary never
 * stands in for the primary.
 */
export const selectBackends = <T extends Candidate>(candidates: readonly T[]): T[] =>
  selectBest(
    candidates.filter((each) => isStarted(each) && !each.isSecondary),
    BACKEND_ORDER,
  )

/** The containers that `tasks.NAME` lists. */
export const selectListed = <T extends Candidate>(candidates: readonly T[]): T[] =>
  selectBest(candidates.filter(isStarted), LISTING_ORDER)

/** Of the containers with one name, those that it resolves to. They need not run yet. */
export const selectNamed = <T extends Candidate>(candidates: readonly T[]): T[] =>
  selectBest(candidates, LISTING_ORDER)

const isStarted = ({ state }: Candidate): boolean => state !== 'reserved'

const selectBest = <T extends Candidate>(
  candidates: readonly T[],
  order: Readonly<Record<Candidate['state'], number>>,
): T[] => {
  const rank = ({ state, location }: Candidate): number =>
    order[state] + (location === 'lost' ? order.reserved + 1 : 0)
  const best = Math.min(...candidates.map(rank))
  return candidates.filter((candidate) => rank(candidate) === best)
}
