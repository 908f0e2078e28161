import type { Member } from '../../src/cluster/catalog/member.ts'
import type { CatalogSnapshot } from '../../src/cluster/catalog/snapshot.ts'
import { STATE_TABLE } from '../../src/cluster/catalog/tags.ts'
import { filterTable } from '../../src/cluster/store/filter-table.ts'
import { createPeerFilter } from '../../src/host/peer-filter.ts'
import { hostSpecCodec } from '../../src/scheduler/records/kinds.ts'
import type { SimulatedHost } from './simulated-host.ts'

const filterOf = ({ id: self, table, members: observed }: SimulatedHost) => {
  const members = [...observed.values()].map(({ id, host }) => ({
    id,
    tags: { [STATE_TABLE]: host },
  })) as unknown as Member[]
  const catalog = { snapshot: () => ({ members }) as unknown as CatalogSnapshot }
  return { members, peerFilter: createPeerFilter({ self, table, catalog, isSyncing: () => false }) }
}

const knowsHostSpec = ({ id, table, members }: SimulatedHost): boolean =>
  [{ host: id }, ...members.values()].some(({ host = '' }) => table.get(hostSpecCodec.key(host)))

/** What `to` gets when it polls `from`, through the filters of both. Undefined if it does not, or is refused. */
export const pollThroughFilters = (to: SimulatedHost, from: SimulatedHost, index?: string) => {
  // Filtering every poll would slow down the simulations in which no host is edited.
  if (!knowsHostSpec(to) && !knowsHostSpec(from)) return from.table.since(index)
  const [caller, server] = [filterOf(to), filterOf(from)]
  const sources = caller.peerFilter.sources(STATE_TABLE, caller.members)
  const standing = server.peerFilter.standing(STATE_TABLE, to.member)
  if (standing.kind === 'unidentified' || !sources.some(({ id }) => id === from.member))
    return undefined
  return filterTable(from.table, () => standing).since(index)
}
