import type { Member } from '../../src/cluster/catalog/member.ts'
import type { CatalogSnapshot } from '../../src/cluster/catalog/snapshot.ts'
import { STATE_TABLE } from '../../src/cluster/catalog/tags.ts'
import { screenTable } from '../../src/cluster/store/filter-table.ts'
import { createPeerScreen } from '../../src/host/peer-filter.ts'
import { hostSpecCodec } from '../../src/scheduler/records/kinds.ts'
import type { SimulatedHost } from './simulated-host.ts'

const screenOf = ({ id: self, table, members: observed }: SimulatedHost) => {
  const members = [...observed.values()].map(({ id, host }) => ({
    id,
    tags: { [STATE_TABLE]: host },
  })) as unknown as Member[]
  const catalog = { snapshot: () => ({ members }) as unknown as CatalogSnapshot }
  return { members, screen: createPeerScreen({ self, table, catalog, isSyncing: () => false }) }
}

const knowsHostSpec = ({ id, table, members }: SimulatedHost): boolean =>
  [{ host: id }, ...members.values()].some(({ host = '' }) => table.get(hostSpecCodec.key(host)))

/** What `to` gets when it polls `from`, through the screens of both. Undefined if it does not, or is refused. */
export const pollThroughScreens = (to: SimulatedHost, from: SimulatedHost, index?: string) => {
  // Screening every poll would slow down the simulations in which no host is edited.
  if (!knowsHostSpec(to) && !knowsHostSpec(from)) return from.table.since(index)
  const [caller, server] = [screenOf(to), screenOf(from)]
  const sources = caller.screen.sources(STATE_TABLE, caller.members)
  const standing = server.screen.standing(STATE_TABLE, to.member)
  if (standing.kind === 'unidentified' || !sources.some(({ id }) => id === from.member))
    return undefined
  return screenTable(from.table, () => standing).since(index)
}
