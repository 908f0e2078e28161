import { isProblem } from '../../history/timeline.ts'
import type { PlacementView, ReplicaView } from '../../scheduler/placement-view.ts'
import { hostToQuery } from '../cluster-data.ts'
import type { ClusterMonitor } from '../collect/monitor.ts'
import { isHosts } from '../collect/schemas.ts'
import { DashboardError, fetchJson } from '../link.ts'
import { createImpactFinder } from '../model/model.ts'
import { replicaId, replicaName } from '../model/services.ts'
import type { DashboardAction, DashboardItem } from '../protocol.ts'

/** What happens to each replica on the way from one placement to another. */
export const describePlacementChanges = (before: PlacementView, after: PlacementView): string[] => {
  const on = ({ host }: ReplicaView): string =>
    after.hosts.find(({ id }) => id === host)?.name ?? 'no host'
  const old = new Map(before.replicas.map((one) => [replicaId(one), one]))
  const changes = after.replicas.flatMap((next) => {
    const was = old.get(replicaId(next))
    old.delete(replicaId(next))
    const name = replicaName(next)
    if (next.stuck && next.stuck !== was?.stuck)
      return `${name} ${next.host ? `remains on ${on(next)}` : 'cannot start'}: ${next.stuck}.`
    if (!was) return `${name} starts on ${on(next)}.`
    return was.host === next.host ? [] : `${name} moves from ${on(was)} to ${on(next)}.`
  })
  const ends = [...old.values()].map(
    (one) => `${replicaName(one)} is removed from ${on(one)}. Its volumes are kept.`,
  )
  return changes.length + ends.length > 0
    ? [...changes, ...ends]
    : ['No replica starts, moves or ends.']
}

/** Who answers to the name of an item's service or role while the item does not. */
const meanwhile = (item: DashboardItem, cluster: ClusterMonitor): string[] => {
  const own = item.kind === 'child' ? cluster.item(item.parents?.[0] ?? '') : item
  const whole = cluster.item(own.parents?.[0] ?? '')
  const others = whole.names?.at(-1)?.to.filter((id) => id !== own.id).length
  if (others === undefined) return []
  if (others > 0)
    return [`Its open connections end. ${others} more of ${whole.name} can take new ones.`]
  const users = createImpactFinder(cluster.now().picture?.items ?? new Map())(whole).map(
    (id) => cluster.item(id).name,
  )
  return [
    `${whole.name} does not answer meanwhile.`,
    ...(users.length > 0 ? [`This affects ${users.join(', ')}.`] : []),
  ]
}

/** The containers that a restart is about. Those in trouble first: the last good one may not come back either. */
export const restartTargets = (item: DashboardItem, cluster: ClusterMonitor): DashboardItem[] =>
  (item.parts?.map(cluster.item) ?? [item])
    .filter(({ source }) => source)
    .sort((a, b) => Number(isProblem(b)) - Number(isProblem(a)))

const ofRestart = (item: DashboardItem, cluster: ClusterMonitor): string[] => {
  const all = restartTargets(item, cluster)
  if (!all[0]) return ['No replica has a container, so nothing happens.']
  return [
    ...all.map(
      ({ name, where, level }) =>
        `${name} on ${where} ${level === 'off' ? 'runs once more' : 'is stopped and started again'}.`,
    ),
    ...(all.length > 1 ? ['Each waits until the one before it is ready.'] : []),
    ...meanwhile(all[0], cluster),
  ]
}

const ofRollback = (item: DashboardItem, { known }: ClusterMonitor): string[] => {
  const { previous, trouble, version } =
    known.services?.find(({ project, name }) => `${project}/${name}` === item.name) ?? {}
  if (!previous)
    throw new DashboardError('no-answer', 'its earlier version is not known at the moment')
  return [
    ...(trouble && trouble.version !== version
      ? ['The failed update was already rolled back. This goes back one version more.']
      : []),
    `${item.name} goes back to ${previous.image}, version ${previous.version.slice(0, 6)}, with the settings and volumes that it had then.`,
    ...(previous.differs.length > 0 ? [`It differs in: ${previous.differs.join(', ')}.`] : []),
    previous.in_place
      ? 'Each replica stops before its replacement starts, so there is a gap.'
      : 'One replica after the other is replaced, the new one first.',
    ...(item.level === 'off' && item.parts?.length
      ? ['It is a job, and runs once more in that version.']
      : []),
    'Data is not rolled back.',
    'The Compose file stays as it is, so the next serfnode up updates it again.',
  ]
}

/** What a deed will do. Where replicas go is asked of the rule that places them. */
export const previewAction = async (
  { verb, id, replicas }: DashboardAction,
  cluster: ClusterMonitor,
  signal: AbortSignal,
): Promise<string[]> => {
  const item = cluster.item(id)
  if (verb === 'restart') return ofRestart(item, cluster)
  if (verb === 'rollback') return ofRollback(item, cluster)
  if (item.kind === 'node') {
    return verb === 'drain'
      ? [
          `${item.name} stops advertising its service, then stops its children.`,
          ...meanwhile(item, cluster),
        ]
      : [`${item.name} starts its children, and gets connections when all run.`]
  }
  if (verb === 'undrain')
    return [`${item.name} takes new replicas again. To move others back: serfnode rebalance`]
  const ask = (query: Record<string, string>) =>
    fetchJson<PlacementView>(cluster.link(), `/hosts?${new URLSearchParams(query)}`, isHosts, {
      of: hostToQuery(cluster.known),
      signal,
    })
  const supposed = ask(
    verb === 'scale'
      ? { scale: `${item.name}=${replicas}` }
      : { drained: id.slice('host/'.length) },
  )
  return describePlacementChanges(...(await Promise.all([ask({}), supposed])))
}
