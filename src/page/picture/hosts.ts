import type { Member } from '../../client/api-types.ts'
import type { ShownHost } from '../../placement/shown-hosts.ts'
import { isAlive, type Known, machineOf } from '../known.ts'
import type { Item } from '../wire.ts'
import {
  CHECK_MACHINE,
  factsOf,
  groupBy,
  type Look,
  memberTrouble,
  type Troubled,
  warningLook,
} from './looks.ts'
import { shownMembers } from './nodes.ts'
import { isAway } from './services.ts'

const hostLook = (host: ShownHost, member: Member | undefined, known: Known): Look => {
  const trouble = member && memberTrouble(member, known)
  if (isAway(host) && trouble?.level !== 'down') {
    return member?.status === 'left'
      ? {
          level: 'down',
          state: 'is missing',
          reason: 'its node was stopped',
          advice: `Start its node again. If it is gone for good: serfnode forget ${host.name}`,
        }
      : {
          level: 'down',
          state: 'is missing',
          reason: 'it is dead or cut off',
          advice: CHECK_MACHINE,
        }
  }
  const warnings = [...host.warnings, ...(known.nodes.get(host.member)?.status?.warnings ?? [])]
  const level = host.state === 'up' ? 'ok' : host.state === 'drained' ? 'off' : 'busy'
  return trouble ?? warningLook(warnings, known) ?? { level, state: `is ${host.state}` }
}

/** The hosts that share services, and the machines of other nodes; without their parts. */
export const hostItems = (known: Known, troubled: Troubled, machine: string | undefined) => {
  const members = new Map(known.members.map((one) => [one.id, one]))
  const byMachine = new Map<string, Item>()
  const items = (known.hosts?.hosts ?? []).map((host): Item => {
    const [id, member] = [`host/${host.id}`, members.get(host.member)]
    const look = hostLook(host, member, known)
    const item: Item = {
      id,
      kind: 'host',
      name: host.name,
      ...look,
      since: look.since ?? troubled.get(id),
      facts: factsOf({
        Address: member && machineOf(member, known),
        Labels: Object.entries(host.labels)
          .map((pair) => pair.join('='))
          .join(', '),
        'Fetching images': host.fetching.join(', '),
        Serfnode: known.nodes.get(host.member)?.status?.version,
      }),
      ...(!isAway(host) && {
        verbs: [host.state === 'drained' ? 'undrain' : 'drain'],
        source: { member: host.member, usage: '' },
      }),
    }
    if (member) byMachine.set(machineOf(member, known), item)
    return item
  })
  for (const [address, there] of groupBy(shownMembers(known), (one) => [machineOf(one, known)])) {
    if (byMachine.has(address)) continue
    const isUp = there.some(isAlive)
    const item: Item = {
      id: `host/@${address}`,
      kind: 'host',
      name: address || (isUp ? (machine ?? 'this machine') : 'unknown'),
      ...((!isUp && memberTrouble(there[0]!, known)) || { level: 'ok', state: 'is up' }),
    }
    items.push(item)
    byMachine.set(address, item)
  }
  return { items, hostOf: (member: Member): Item => byMachine.get(machineOf(member, known))! }
}
