import type { Member } from '../../api/client/api-types.ts'
import { exchange } from '../../connect/api/exchange.ts'
import { pause } from '../../lib/time.ts'
import { hostMembers, hostToQuery, machineAddress } from '../cluster-data.ts'
import type { ClusterMonitor } from '../collect/monitor.ts'
import { type ClusterLink, DashboardError, withDeadline } from '../link.ts'
import { ownLevel } from '../model/impact.ts'
import type { DashboardAction, DashboardItem } from '../protocol.ts'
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
  return links.control(member, hostNode, signal)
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

const waitUntilRestarted = async (
  before: DashboardItem,
  cluster: ClusterMonitor,
  signal: AbortSignal,
): Promise<void> => {
  for (
    const deadline = performance.now() + STEP_TIMEOUT_MS;
    performance.now() < deadline;
    await pause(100, signal)
  ) {
    signal.throwIfAborted()
    const current = cluster.item(before.id)
    const level = ownLevel(current)
    if (
      current.since !== before.since &&
      (level === 'ok' || (level === 'off' && ownLevel(before) !== 'ok'))
    )
      return
  }
  throw new DashboardError(
    'conflict',
    `${before.name} is not ready after its restart, so the others were not restarted`,
  )
}

/** Resolves when the nodes have accepted the action. */
export const runAction = async (
  { verb, id, replicas, version }: DashboardAction,
  cluster: ClusterMonitor,
  signal: AbortSignal,
): Promise<void> => {
  const item = cluster.item(id)
  const post = (member: Member, path: string, body?: object): Promise<void> =>
    withDeadline(signal, STEP_TIMEOUT_MS, async (stepSignal) => {
      const link = await openControlLink(member, cluster, stepSignal)
      for await (const _ of exchange(link, `/v1${path}`, {
        method: 'POST',
        body,
        signal: stepSignal,
      }))
        return
    })
  if (verb === 'restart') {
    const containers = restartTargets(item, cluster)
    for (const container of containers) {
      await post(
        cluster.sourceMember(container),
        `/children/${encodeURIComponent(container.source?.child ?? '')}/restart`,
      )
      if (container !== containers.at(-1)) await waitUntilRestarted(container, cluster, signal)
    }
    return
  }
  if (item.kind === 'node') return post(cluster.sourceMember(item), `/${verb}`)
  const host = hostToQuery(cluster.data)
  if (!host) throw new DashboardError('conflict', 'no host is reachable')
  const [, hostOrProject = '', service = ''] = id.split('/')
  if (item.kind === 'host')
    return post(host, `/hosts/${encodeURIComponent(hostOrProject)}`, { drained: verb === 'drain' })
  const body = verb === 'scale' ? { replicas: { [service]: replicas } } : { service, version }
  return post(host, `/projects/${encodeURIComponent(hostOrProject)}/${verb}`, body)
}
