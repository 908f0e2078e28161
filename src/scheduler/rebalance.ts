import { computeLoads } from './choose-host.ts'
import { addLoad, checkCapacity, checkConstraints } from './filters.ts'
import { isAtRest, type Slot } from './slots.ts'
import type { MoveRequest } from './state.ts'
import type { ClusterView } from './view.ts'

/** The moves that spread each service over the hosts, and then even out the hosts. Data stays where it is. */
export const planRebalance = ({ work, presence, slots }: ClusterView): Map<string, MoveRequest> => {
  const loadOf = computeLoads(slots)
  const hosts = [...work.hosts].filter(([id]) => presence.get(id) === 'here')
  const moves = new Map<string, MoveRequest>()

  const tryToMove = ({ key, name, service, owner, only }: Slot, isForLoad: boolean): void => {
    if (!owner || only || moves.has(key) || owner.leaves !== undefined) return
    if (service.spec.placement.has_data || isAtRest(owner.claim, service)) return
    const same = (id: string): number => loadOf(id).of.get(name) ?? 0
    const [to] = hosts
      .filter(
        ([id, host]) =>
          !checkConstraints(service, id, work) && !checkCapacity(name, service, host, loadOf(id)),
      )
      .map(([id]) => id)
      .sort((a, b) => same(a) - same(b) || loadOf(a).count - loadOf(b).count)
    if (to === undefined) return
    const more = same(owner.host) - same(to)
    const isUneven = isForLoad && loadOf(owner.host).count - loadOf(to).count > 1
    if (more < (isUneven ? 1 : 2)) return
    addLoad(loadOf(owner.host), name, service, -1)
    addLoad(loadOf(to), name, service)
    moves.set(key, { born: owner.claim.born, to })
  }

  // Those of the fullest host first: one move may then spread a service and even out the hosts.
  const fullness = ({ owner }: Slot): number => (owner ? loadOf(owner.host).count : 0)
  const inOrder = slots.toReversed().sort((a, b) => fullness(b) - fullness(a))
  for (const isForLoad of [false, true]) {
    for (const slot of inOrder) tryToMove(slot, isForLoad)
  }
  return moves
}
