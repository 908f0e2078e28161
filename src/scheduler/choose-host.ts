import { quickHash } from '../lib/hash.ts'
import { locateData } from './data-locality.ts'
import { addLoad, checkCapacity, checkConstraints, emptyLoad, type HostLoad } from './filters.ts'
import { isDown, type LivenessMap, quorumMargin } from './liveness.ts'
import { buildSlots, type Slot } from './slots.ts'
import { type ClusterState, hostName } from './state.ts'

const MOVING = 'see "Moving data" in docs/guides/adding-hosts.md'

/** What each host has, of the replicas that stay where they are. */
export const computeLoads = (slots: readonly Slot[]): ((host: string) => HostLoad) => {
  const loads = new Map<string, HostLoad>()
  const loadOf = (host: string): HostLoad => {
    const load = loads.get(host) ?? emptyLoad()
    loads.set(host, load)
    return load
  }
  for (const { owner, name, service } of slots) {
    if (owner && owner.leaves === undefined) addLoad(loadOf(owner.host), name, service)
  }
  return loadOf
}

/**
 * The rule. Every host applies it to the same records, so nobody has to be asked. A replica stays where it is. One
 * without a host goes to its data, else to the host with the fewest replicas of its service, then the fewest in all.
 */
export const placeReplicas = (work: ClusterState, presence: LivenessMap): Slot[] => {
  const slots = buildSlots(work, presence)
  const loadOf = computeLoads(slots)
  const called = (id: string): string => hostName(work, id)
  const hasMajority = quorumMargin(presence) > 0

  const choose = (slot: Slot): Pick<Slot, 'next' | 'stuck'> => {
    const { key, name, service, only, owner } = slot
    const { volumes, is_once, of_home } = service.spec.placement
    if (is_once && !only && !hasMajority) {
      return { stuck: 'waits until more than half of the hosts are there (on_cut: majority)' }
    }
    const parts = locateData(slot, { work, slots })
    const data = parts[0]?.filter((id) => parts.every((hosts) => hosts.includes(id))) ?? []
    if (parts.length > 0 && data.length === 0) {
      return {
        stuck: `parts of its data are on ${[...new Set(parts.flat())].map(called).join(' and ')}; ${MOVING}`,
      }
    }
    const among = only ? [only] : data.length > 0 ? data : [...work.hosts.keys()]
    const whyNot = (id: string): string | undefined => {
      const host = work.hosts.get(id)
      if (!host || isDown(presence.get(id))) return 'is gone'
      if (id === owner?.host) return owner.leaves
      return checkConstraints(service, id, work) ?? checkCapacity(name, service, host, loadOf(id))
    }
    const fitting = among.filter((id) => whyNot(id) === undefined)
    if (fitting.length === 0) {
      const reasons = among.slice(0, 5).map((id) => `${called(id)} ${whyNot(id)}`)
      if (data.length === 0) return { stuck: `no host fits: ${reasons.join(', ')}` }
      return {
        stuck: `its data is on ${data.map(called).join(', ')}, but ${reasons.join(', ')}; ${MOVING}`,
      }
    }
    // New volumes are made on one host that all agree on, also during a cut.
    const { home } = service
    const isForHome =
      volumes.length > 0 && among.includes(home) && !checkConstraints(service, home, work)
    if (isForHome && isDown(presence.get(home))) {
      return { stuck: `waits for ${called(home)}, which may have its data` }
    }
    const wished = isForHome ? home : owner && work.moves.get(key)?.to
    const same = (id: string): number => loadOf(id).of.get(name) ?? 0
    const [best, second] = (wished && fitting.includes(wished) ? [wished] : fitting)
      .filter((id) => presence.get(id) === 'here' && !work.hosts.get(id)?.isWaking)
      .map((id) => ({ id, same: same(id), all: loadOf(id).count, lot: quickHash(`${key} ${id}`) }))
      .sort((a, b) => a.same - b.same || a.all - b.all || a.lot - b.lot)
    if (!best) return {}
    const rule = (): string => {
      if (only) return 'one for each host'
      if (data.length > 0) return 'its data is there'
      if (isForHome && best.id === home) return 'its data stays where serfnode up was called'
      if (best.id === wished) return 'moved by rebalance'
      if (!second && best.id === home && of_home[0]) return `the ${of_home[0]} is there`
      if (!second) return 'the only host that could take it then'
      if (best.same < second.same) return 'fewest replicas of this service'
      return best.all < second.all ? 'fewest replicas in all' : 'tie-break among equal hosts'
    }
    const former = owner ?? slot.holders.find(({ claim }) => claim.phase !== 'going')
    const cause = former
      ? `${called(former.host)} ${owner?.leaves?.replace(/^is /, 'was ') ?? 'was gone'}; `
      : ''
    return { next: { host: best.id, why: `${cause}${rule()}` } }
  }

  // Those with less choice first: others may have to follow them to a volume.
  const choice = ({ only, service: { spec } }: Slot): number =>
    only || spec.placement.constraints.length > 0 ? 0 : spec.placement.has_data ? 1 : 2
  const vacant = slots.filter(
    ({ owner }) => !owner || (owner.leaves !== undefined && presence.get(owner.host) === 'here'),
  )
  for (const slot of vacant.sort((a, b) => choice(a) - choice(b))) {
    Object.assign(slot, choose(slot))
    if (slot.next) addLoad(loadOf(slot.next.host), slot.name, slot.service)
  }
  return slots
}
