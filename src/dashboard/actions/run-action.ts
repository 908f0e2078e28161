import type { Member } from '../../api/client/api-types.ts'
import { exchange } from '../../connect/api/exchange.ts'
import { hostMembers, machineAddress } from '../cluster-data.ts'
import type { ClusterMonitor } from '../collect/monitor.ts'
import { type ClusterLink, DashboardError, withDeadline } from '../link.ts'
import type { DashboardAction, DashboardItem } from '../protocol.ts'
import { runHostAction } from './host-actions.ts'
import { restartTargets } from './preview.ts'

/** The limit for one request, and for a restarted container to become ready. */
const STEP_TIMEOUT_MS = 120_000

const openControlLink = (
  member: Member,
  { data, links }: ClusterMonitor,
  signal: AbortSignal,
): Promise<ClusterLink> => {
  const hosts = hostMembers(data)
  const hostNode =
    hosts.find(({ id }) => id === member.id) ??
    hosts.find((host) => machineAddress(host, data) === machineAddress(member, data))
  return links.control(member, hostNode, signal).catch((error: unknown) => {
    // Otherwise its engine was asked, or its address is that of a container.
    if (hostNode || machineAddress(member, data) !== member.addr) throw error
    throw new DashboardError(
      'conflict',
      `${member.name} can be controlled only through the Docker engine of its host: serfnode --host ssh://root@${member.addr} open --control`,
    )
  })
}

/** Rejects if the item's node cannot be controlled from here. A host always can. */
export const checkControlAccess = async (
  item: DashboardItem,
  cluster: ClusterMonitor,
  signal: AbortSignal,
): Promise<void> => {
  if (item.kind !== 'node' && item.kind !== 'child') return
  await withDeadline(signal, STEP_TIMEOUT_MS, (stepSignal) =>
    openControlLink(cluster.sourceMember(item), cluster, stepSignal),
  )
}

/** Resolves when the nodes have accepted the action, or for a restart, have carried it out. */
export const runAction = async (
  action: DashboardAction,
  cluster: ClusterMonitor,
  signal: AbortSignal,
): Promise<void> => {
  const item = cluster.item(action.id)
  if (item.kind === 'node' || item.kind === 'child') {
    const child = item.source?.child
    const path = `/v1${child ? `/children/${encodeURIComponent(child)}` : ''}/${action.verb}`
    return withDeadline(signal, STEP_TIMEOUT_MS, async (step) => {
      const link = await openControlLink(cluster.sourceMember(item), cluster, step)
      for await (const _ of exchange(link, path, { method: 'POST', signal: step }));
    })
  }
  const replicaIds =
    action.verb === 'restart' ? restartTargets(item, cluster).map(({ id }) => id) : []
  await withDeadline(signal, STEP_TIMEOUT_MS * (1 + 2 * replicaIds.length), async (step) =>
    runHostAction(action, replicaIds, await cluster.operate(step)),
  )
}
