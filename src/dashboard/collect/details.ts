import type { UsageHistory, UsageMinute } from '../../history/usage.ts'
import { isAlive, isInternalPort } from '../cluster-data.ts'
import { fetchJson } from '../link.ts'
import type { DashboardItem, ItemDetails } from '../protocol.ts'
import type { ClusterMonitor } from './monitor.ts'
import { isUsage } from './schemas.ts'

const AT_ONCE = 8

/** An item with all that is below it. */
const wholeOf = (item: DashboardItem, cluster: ClusterMonitor): DashboardItem[] => [
  item,
  ...(item.parts ?? []).flatMap((id) => wholeOf(cluster.item(id), cluster)),
]

/** The figures of an item and its parts together, as far as their nodes answer. */
export const fetchDetails = async (
  cluster: ClusterMonitor,
  id: string,
  signal: AbortSignal,
): Promise<ItemDetails> => {
  const item = cluster.item(id)
  const sources = wholeOf(item, cluster).flatMap(({ source }) => source ?? [])
  const ids = new Set(sources.map(({ member }) => member))
  const members = cluster.known.members.filter((one) => ids.has(one.id) && isAlive(one)).values()
  const sums = new Map<number, UsageMinute>()

  const ask = async (): Promise<void> => {
    for (const of of members) {
      // Older nodes keep none.
      const found = await fetchJson<{ usage: UsageHistory }>(cluster.link(), '/usage', isUsage, {
        of,
        signal,
      }).catch(() => undefined)
      const names = new Set(sources.flatMap(({ member, usage }) => (member === of.id ? usage : [])))
      for (const [name, minutes] of Object.entries(found?.usage ?? {})) {
        for (const { at, cpu, memory, connections } of names.has(name) ? minutes : []) {
          const sum = sums.get(at) ?? { at, cpu: 0, memory: 0, connections: 0 }
          sum.cpu += cpu
          sum.memory += memory
          // Those of a node include those of its replicas.
          if (name === '' || !names.has('')) sum.connections += connections
          sums.set(at, sum)
        }
      }
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, ask))
  const node = ['node', 'child'].includes(item.kind) && item.source && cluster.memberOf(item)
  return {
    minutes: [...sums.values()].sort((a, b) => a.at - b.at),
    ports: node
      ? (await cluster.links.published(node.id)).filter(({ port }) => !isInternalPort(node, port))
      : [],
  }
}
