import type { MachineUsage } from '../../history/machine-usage.ts'
import type { UsageMinute } from '../../history/usage.ts'
import { forEachConcurrently } from '../../lib/async.ts'
import { isAlive, isInternalPort } from '../cluster-data.ts'
import { connectMember } from '../link.ts'
import type { DashboardItem, ItemDetails } from '../protocol.ts'
import type { ClusterMonitor } from './monitor.ts'

const CONCURRENCY = 8

/** An item and all its descendants. */
const withDescendants = (item: DashboardItem, cluster: ClusterMonitor): DashboardItem[] => [
  item,
  ...(item.parts ?? []).flatMap((id) => withDescendants(cluster.item(id), cluster)),
]

/** The summed usage of an item and its parts, as far as their nodes respond, and its published ports. */
export const fetchDetails = async (
  cluster: ClusterMonitor,
  id: string,
  signal: AbortSignal,
): Promise<ItemDetails> => {
  const item = cluster.item(id)
  const sources = withDescendants(item, cluster).flatMap(({ source }) => source ?? [])
  const ids = new Set(sources.map(({ member }) => member))
  const members = cluster.data.members.filter((member) => ids.has(member.id) && isAlive(member))
  const sums = new Map<number, UsageMinute>()
  let machine: MachineUsage | undefined

  await forEachConcurrently(members, CONCURRENCY, async (target) => {
    // A node that does not answer leaves a gap.
    const response = await connectMember(cluster.link(), { target, signal })
      .get('/v1/usage')
      .catch(() => undefined)
    if (item.kind === 'host' && (!machine || target.id === item.source?.member))
      machine = response?.machine
    const names = new Set(
      sources.flatMap(({ member, usage }) => (member === target.id ? usage : [])),
    )
    for (const [name, minutes] of Object.entries(response?.usage ?? {})) {
      for (const { at, cpu, memory, connections } of names.has(name) ? minutes : []) {
        const sum = sums.get(at) ?? { at, cpu: 0, memory: 0, connections: 0 }
        sum.cpu += cpu
        sum.memory += memory
        // A node's connections already include those of its replicas.
        if (name === '' || !names.has('')) sum.connections += connections
        sums.set(at, sum)
      }
    }
  })
  const node = ['node', 'child'].includes(item.kind) && item.source && cluster.sourceMember(item)
  return {
    minutes: [...sums.values()].sort((a, b) => a.at - b.at),
    ...(machine && {
      minutes: machine.minutes.map((minute) => ({
        ...minute,
        connections: sums.get(minute.at)?.connections ?? 0,
      })),
      capacity: { cpu: 100, memory: machine.memory_total },
    }),
    ports: node
      ? (await cluster.links.published(node.id)).filter(({ port }) => !isInternalPort(node, port))
      : [],
  }
}
