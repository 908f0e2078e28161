import type { Member } from '../../api/client/api-types.ts'
import { hostDisplayState } from '../../cluster/catalog/display-state.ts'
import type { HostView } from '../../scheduler/placement-view.ts'
import { type ClusterData, isAlive, machineAddress } from '../cluster-data.ts'
import type { DashboardItem } from '../protocol.ts'
import {
  groupBy,
  type ItemStatus,
  memberProblem,
  type ProblemStarts,
  toFacts,
  UNREACHABLE_STATUS,
  warningStatus,
} from './item-status.ts'
import { visibleMembers } from './nodes.ts'
import { isUnreachable } from './services.ts'

/** The hosts that run services, and the machines of other nodes. The caller fills in `parts`. */
export const hostItems = (
  data: ClusterData,
  problemStarts: ProblemStarts,
  machine: string | undefined,
) => {
  const members = new Map(data.members.map((member) => [member.id, member]))
  const byAddress = new Map<string, DashboardItem>()
  const items = (data.hosts?.hosts ?? []).map((host) => {
    const member = members.get(host.member)
    const item = hostItem(host, member, data, problemStarts)
    if (member) byAddress.set(machineAddress(member, data), item)
    return item
  })
  const nodesByAddress = groupBy(visibleMembers(data), (member) => [machineAddress(member, data)])
  for (const [address, nodes] of nodesByAddress) {
    if (byAddress.has(address)) continue
    const item = machineItem(address, nodes, data, machine)
    items.push(item)
    byAddress.set(address, item)
  }
  return {
    items,
    findHost: (member: Member): DashboardItem => byAddress.get(machineAddress(member, data))!,
  }
}

const hostItem = (
  host: HostView,
  member: Member | undefined,
  data: ClusterData,
  problemStarts: ProblemStarts,
): DashboardItem => {
  const id = `host/${host.id}`
  const status = hostStatus(host, member, data)
  return {
    id,
    kind: 'host',
    name: host.name,
    ...status,
    since: status.since ?? problemStarts.get(id),
    facts: toFacts({
      Address: member && machineAddress(member, data),
      Labels: Object.entries(host.labels)
        .map((pair) => pair.join('='))
        .join(', '),
      'Fetching images': host.fetching.join(', '),
      Serfnode: data.nodes.get(host.member)?.status?.version,
    }),
    ...(!isUnreachable(host) &&
      !host.left && {
        verbs: [host.state === 'drained' ? 'undrain' : 'drain'],
        source: { member: host.member, usage: '' },
      }),
  }
}

const hostStatus = (host: HostView, member: Member | undefined, data: ClusterData): ItemStatus => {
  if (host.left) return { level: 'off', state: 'has left' }
  const problem = member && memberProblem(member, data)
  const state = hostDisplayState(host, member?.status)
  if (isUnreachable(host) && problem?.level !== 'down') {
    if (state !== 'node-stopped') return UNREACHABLE_STATUS
    return {
      level: 'down',
      state: 'has no node',
      reason: host.warnings[0] ?? 'its node was stopped',
      advice: `Start its node again. If it is gone for good: serfnode host rm ${host.name}`,
    }
  }
  if (state === 'degraded') return { level: 'down', state: 'is degraded', reason: host.warnings[0] }
  const warnings = [...host.warnings, ...(data.nodes.get(host.member)?.status?.warnings ?? [])]
  const level = state === 'up' ? 'ok' : state === 'drained' ? 'off' : 'busy'
  return problem ?? warningStatus(warnings, data) ?? { level, state: `is ${state}` }
}

/** A machine that has nodes but runs no services, and so has no host record. */
const machineItem = (
  address: string,
  nodes: readonly Member[],
  data: ClusterData,
  localMachine: string | undefined,
): DashboardItem => {
  const isUp = nodes.some(isAlive)
  return {
    id: `host/@${address}`,
    kind: 'host',
    name: address || (isUp ? (localMachine ?? 'this machine') : 'unknown'),
    ...((!isUp && memberProblem(nodes[0]!, data)) || { level: 'ok', state: 'is up' }),
  }
}
