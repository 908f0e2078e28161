// Names what the proxies should have loaded. It hashes the versions of records and not their content,
// so it is cheap, reveals no key, and is the same on hosts that render different configurations.

import type { Table } from '../../cluster/store/table.ts'
import { stableHash } from '../../lib/hash.ts'
import { isGuarded, type Route } from '../../spec/ingress/routes.ts'
import { groupByService, isAtRest, type Slot } from '../slots.ts'
import { findRouteTargets } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { readStoredRoutes } from './routes.ts'

/** Hosts compare their digests, so this list is fixed. */
const INPUT_KEYS = /^(?:route|certificate|local-authority|acme-account|setting)\//

export const computeProxyDigest = (
  table: Pick<Table, 'get' | 'records'>,
  view: ClusterView,
): string => {
  const versions = table
    .records()
    .flatMap(({ key, epoch, by }) => (INPUT_KEYS.test(key) ? `${key} ${epoch} ${by}` : []))
  // A route's port and guard also change without a write, with the versions that run.
  const [stored, served] = [false, true].map((each) => readStoredRoutes(table, view.state, each))
  const ports = (served ?? []).map(({ name, path, port }) => `${name}${path}:${port}`)
  const countGuards = (routes: readonly Route[] = []): number => routes.filter(isGuarded).length
  if (countGuards(served) > countGuards(stored)) ports.push(`${countGuards(served)} guards`)
  return stableHash(
    [
      versions.sort(),
      ports.sort(),
      [...findRouteTargets(view.state)],
      [...findServingTargets(view).keys()],
    ].join('\n'),
  )
}

/** `findRouteTargets` without the services that are stopped or scaled to 0. */
export const findServingTargets = ({ state, slots }: ClusterView): Map<string, string> => {
  const slotsByService = groupByService(slots)
  return new Map(
    [...findRouteTargets(state)].filter(([key]) => slotsByService.get(key)?.some(mayServe)),
  )
}

/** Requests wait for a replica that is starting, restarting or moving. */
const mayServe = ({ owner, service }: Slot): boolean => {
  const report = owner?.claim.report
  return (
    !owner ||
    !isAtRest(owner.claim, service) ||
    Boolean(report?.serves || report?.status.restarting)
  )
}
