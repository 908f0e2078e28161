import type { Member } from '../../api/client/api-types.ts'
import { hostDisplayState } from '../../cluster/catalog/display-state.ts'
import { listUserLabels } from '../../connect/clusters/cluster-labels.ts'
import type { MachineUsage } from '../../history/machine-usage.ts'
import { groupBy } from '../../lib/group-by.ts'
import type { HostView } from '../../views/placement-view.ts'
import { type ClusterData, isAlive, machineAddress } from '../cluster-data.ts'
import { formatBytes } from '../format.ts'
import { type DashboardItem, type Gauge, isFull } from '../protocol.ts'
import { faultStatus, type ModelContext } from './faults.ts'
import {
  type ItemStatus,
  memberProblem,
  statePhrase,
  toFacts,
  warningStatus,
} from './item-status.ts'
import { visibleMembers } from './nodes.ts'
import { isUnreachable } from './services.ts'

/** The hosts that run services, and the machines of other nodes. The caller fills in `parts`. */
export const hostItems = (context: ModelContext) => {
  const { data, machine } = context
  const members = new Map(data.members.map((member) => [member.id, member]))
  const byAddress = new Map<string, DashboardItem>()
  const items = (data.hosts?.hosts ?? []).map((host) => {
    const member = members.get(host.member)
    const item = hostItem(host, member, context)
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
  context: ModelContext,
): DashboardItem => {
  const { data, problemStarts, machine } = context
  const id = `host/${host.id}`
  const status = hostStatus(host, member, context)
  const address = member && (machineAddress(member, data) || machine || 'localhost')
  return {
    id,
    kind: 'host',
    name: host.name,
    ...status,
    since: status.since ?? problemStarts.get(id),
    address,
    facts: toFacts({
      Address: address,
      Labels: listUserLabels(host.labels).join(', '),
      'Fetching images': host.fetching.join(', '),
      Serfnode: data.nodes.get(host.member)?.status?.version,
    }),
    ...(!isUnreachable(host) &&
      !host.left && {
        verbs: [host.state === 'drained' ? 'undrain' : 'drain'],
        ...describeLoad(member && data.machines.get(machineAddress(member, data)), host.overload),
        source: { member: host.member, usage: '' },
      }),
  }
}

const hostStatus = (
  host: HostView,
  member: Member | undefined,
  context: ModelContext,
): ItemStatus => {
  if (host.left) return { level: 'off', state: 'has left' }
  const { data, faults } = context
  const [fault] = faults.get(`host/${host.id}`) ?? []
  const state = hostDisplayState(host, member?.status)
  if (!fault) {
    if (host.drained) return { level: 'off', state: `is drained and ${state}` }
    const level = state === 'up' ? 'ok' : state === 'drained' ? 'off' : 'busy'
    return undiagnosedWarning(host, context) ?? { level, state: statePhrase(state) }
  }
  const status = faultStatus(fault, host.name)
  const down = { ...status, level: 'down' as const, state: statePhrase(state) }
  if (!isUnreachable(host)) return state === 'degraded' ? down : status
  const { since, steps } = (member && memberProblem(member, data)) ?? {}
  const missing = data.nodes.get(data.self)?.status?.partition?.missing
  const lacksGossip = missing?.some((node) => node.id === host.member && node.state === 'no gossip')
  return { ...down, since, ...(lacksGossip && { steps }) }
}

/** An overloaded host loses its tick. It is no problem of the summary, as it is no alert. */
export const withStrain = (item: DashboardItem): DashboardItem =>
  item.overload && item.level === 'ok'
    ? { ...item, level: 'warn', state: `${item.state}, but overloaded`, reason: item.overload }
    : item

/** What is wrong with a reachable host or its node, apart from what the diagnosis says. */
export const undiagnosedWarning = (
  host: HostView,
  { data, faults }: ModelContext,
): ItemStatus | undefined => {
  if (host.left || host.drained || isUnreachable(host)) return undefined
  const member = data.members.find(({ id }) => id === host.member)
  const status = data.nodes.get(host.member)?.status
  const isIsolationDiagnosed = status?.partition?.isolated && data.hosts?.hosts.some(isUnreachable)
  const problem = member && !isIsolationDiagnosed && memberProblem(member, data)
  if (problem) return { ...problem, level: 'warn' }
  const details = (faults.get(`host/${host.id}`) ?? []).flatMap(({ detail }) => detail ?? [])
  const diagnosed = host.warnings.filter((text) => details.some((detail) => detail.includes(text)))
  const warnings = [...host.warnings, ...(status?.warnings ?? [])]
  return warningStatus(
    {
      warnings: warnings.filter((text) => !diagnosed.some((known) => text.includes(known))),
      steps: status?.steps,
    },
    data,
  )
}

const describeLoad = (
  usage: MachineUsage | undefined,
  reported?: string,
): Pick<DashboardItem, 'gauges' | 'overload'> => {
  const gauges = toGauges(usage)
  const cpu = gauges?.find((gauge) => gauge.label === 'CPU' && isFull(gauge))
  return { gauges, overload: reported ?? (cpu && `CPU at ${cpu.text}`) }
}

const sizeGauge = (label: string, used: number, total: number): Gauge => ({
  label,
  fraction: used / (total || 1),
  text: `${formatBytes(used)} of ${formatBytes(total)}`,
})

const toGauges = (usage: MachineUsage | undefined): Gauge[] | undefined => {
  if (!usage) return undefined
  const { cores, memory_total, disk, minutes } = usage
  const gauges = minutes.slice(-1).flatMap(({ cpu, memory }) => [
    {
      label: 'CPU',
      fraction: cpu / 100,
      text: `${Math.round(cpu)} % of ${cores} ${cores === 1 ? 'core' : 'cores'}`,
    },
    sizeGauge('Memory', memory, memory_total),
  ])
  return disk ? [...gauges, sizeGauge('Disk', disk.total - disk.free, disk.total)] : gauges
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
    ...(isUp && describeLoad(data.machines.get(address))),
    ...((!isUp && memberProblem(nodes[0]!, data)) || { level: 'ok', state: 'is up' }),
  }
}
