import type { Member } from '../../api/client/api-types.ts'
import type { HostView } from '../../scheduler/placement-view.ts'
import { type ClusterData, isAlive, machineAddress } from '../cluster-data.ts'
import type { DashboardItem } from '../protocol.ts'
import {
  CHECK_MACHINE,
  groupBy,
  type ItemStatus,
  memberProblem,
  type ProblemStarts,
  toFacts,
  warningStatus,
} from './item-status.ts'
import { visibleMembers } from './nodes.ts'
import { isUnreachable } from './services.ts'

const hostLook = (host: HostView, member: Member | undefined, known: ClusterData): ItemStatus => {
  const trouble = member && memberProblem(member, known)
  if (isUnreachable(host) && trouble?.level !== 'down') {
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
  return trouble ?? warningStatus(warnings, known) ?? { level, state: `is ${host.state}` }
}

/** The hosts that share services, and the machines of other nodes; without their parts. */
export const hostItems = (
  known: ClusterData,
  troubled: ProblemStarts,
  machine: string | undefined,
) => {
  const members = new Map(known.members.map((one) => [one.id, one]))
  const byMachine = new Map<string, DashboardItem>()
  const items = (known.hosts?.hosts ?? []).map((host): DashboardItem => {
    const [id, member] = [`host/${host.id}`, members.get(host.member)]
    const look = hostLook(host, member, known)
    const item: DashboardItem = {
      id,
      kind: 'host',
      name: host.name,
      ...look,
      since: look.since ?? troubled.get(id),
      facts: toFacts({
        Address: member && machineAddress(member, known),
        Labels: Object.entries(host.labels)
          .map((pair) => pair.join('='))
          .join(', '),
        'Fetching images': host.fetching.join(', '),
        Serfnode: known.nodes.get(host.member)?.status?.version,
      }),
      ...(!isUnreachable(host) && {
        verbs: [host.state === 'drained' ? 'undrain' : 'drain'],
        source: { member: host.member, usage: '' },
      }),
    }
    if (member) byMachine.set(machineAddress(member, known), item)
    return item
  })
  for (const [address, there] of groupBy(visibleMembers(known), (one) => [
    machineAddress(one, known),
  ])) {
    if (byMachine.has(address)) continue
    const isUp = there.some(isAlive)
    const item: DashboardItem = {
      id: `host/@${address}`,
      kind: 'host',
      name: address || (isUp ? (machine ?? 'this machine') : 'unknown'),
      ...((!isUp && memberProblem(there[0]!, known)) || { level: 'ok', state: 'is up' }),
    }
    items.push(item)
    byMachine.set(address, item)
  }
  return {
    items,
    hostOf: (member: Member): DashboardItem => byMachine.get(machineAddress(member, known))!,
  }
}
