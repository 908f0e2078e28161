import type { Member } from '../../api/client/api-types.ts'
import { pause } from '../../lib/time.ts'
import { hostMembers, hostToQuery, machineAddress } from '../cluster-data.ts'
import type { ClusterMonitor } from '../collect/monitor.ts'
import { DashboardError, type NodeLink, openResponse, withDeadline } from '../link.ts'
import type { DashboardAction, DashboardItem } from '../protocol.ts'
import { restartTargets } from './preview.ts'

/** For one order, or until a container that was restarted is ready. */
const STEP_MS = 120_000

const linkTo = (
  member: Member,
  { known, links }: ClusterMonitor,
  signal: AbortSignal,
): Promise<NodeLink> => {
  const hosts = hostMembers(known)
  const beside =
    hosts.find(({ id }) => id === member.id) ??
    hosts.find((one) => machineAddress(one, known) === machineAddress(member, known))
  return links.control(member, beside, signal)
}

/** Rejects if the node of a child cannot be given orders from here. Hosts always can. */
export const checkControlAccess = async (
  item: DashboardItem,
  cluster: ClusterMonitor,
  signal: AbortSignal,
): Promise<void> => {
  if (item.kind !== 'node' && item.kind !== 'child') return
  await withDeadline(signal, STEP_MS, (until) => linkTo(cluster.memberOf(item), cluster, until))
}

const untilWell = async (
  before: DashboardItem,
  cluster: ClusterMonitor,
  signal: AbortSignal,
): Promise<void> => {
  for (const end = performance.now() + STEP_MS; performance.now() < end; await pause(100, signal)) {
    signal.throwIfAborted()
    const { level, since } = cluster.item(before.id)
    if (since !== before.since && (level === 'ok' || (level === 'off' && before.level !== 'ok')))
      return
  }
  throw new DashboardError(
    'conflict',
    `${before.name} is not ready after its restart, so the others were left alone`,
  )
}

/** Resolves when the nodes have taken the order. */
export const runAction = async (
  { verb, id, replicas, version }: DashboardAction,
  cluster: ClusterMonitor,
  signal: AbortSignal,
): Promise<void> => {
  const item = cluster.item(id)
  const post = (member: Member, path: string, body?: object): Promise<void> =>
    withDeadline(signal, STEP_MS, async (until) => {
      await openResponse(await linkTo(member, cluster, until), path, {
        method: 'POST',
        ...(body && { body }),
        signal: until,
      })
    })
  if (verb === 'restart') {
    const all = restartTargets(item, cluster)
    for (const one of all) {
      await post(
        cluster.memberOf(one),
        `/children/${encodeURIComponent(one.source?.child ?? '')}/restart`,
      )
      if (one !== all.at(-1)) await untilWell(one, cluster, signal)
    }
    return
  }
  if (item.kind === 'node') return post(cluster.memberOf(item), `/${verb}`)
  const host = hostToQuery(cluster.known)
  if (!host) throw new DashboardError('conflict', 'no host answers')
  const [, first = '', service = ''] = id.split('/')
  if (item.kind === 'host')
    return post(host, `/hosts/${encodeURIComponent(first)}`, { drained: verb === 'drain' })
  const body = verb === 'scale' ? { replicas: { [service]: replicas } } : { service, version }
  return post(host, `/projects/${encodeURIComponent(first)}/${verb}`, body)
}
