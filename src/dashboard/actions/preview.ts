// Describes what an action would do, for the confirmation dialog.

import { groupBy } from '../../lib/group-by.ts'
import { serviceKeyOf, toServiceKey } from '../../lib/replica-key.ts'
import type { NextStep } from '../../lib/steps.ts'
import type { PlacementView, ReplicaView } from '../../views/placement-view.ts'
import { formatList } from '../../views/text/format.ts'
import { formatRelease } from '../../views/text/release-id.ts'
import { replicaName } from '../../views/text/replica-labels.ts'
import { hostToQuery } from '../cluster-data.ts'
import type { ClusterMonitor } from '../collect/monitor.ts'
import { connectMember, DashboardError } from '../link.ts'
import { byOwnProblem, createImpactFinder } from '../model/impact.ts'
import { replicaId } from '../model/services.ts'
import type { ActionPreview, DashboardAction, DashboardItem } from '../protocol.ts'

const MAX_AFFECTED = 20

/** One sentence for each replica that differs between two placements. */
const describePlacementChanges = (before: PlacementView, after: PlacementView): ActionPreview => {
  const advice = new Map<string | undefined, NextStep>()
  const hostName = ({ host }: ReplicaView): string =>
    after.hosts.find(({ id }) => id === host)?.name ?? 'no host'
  const remaining = new Map(before.replicas.map((replica) => [replicaId(replica), replica]))
  const changes = after.replicas.flatMap((next) => {
    const previous = remaining.get(replicaId(next))
    remaining.delete(replicaId(next))
    const name = replicaName(next)
    if (next.stuck && next.stuck !== previous?.stuck) {
      for (const step of next.steps ?? []) advice.set(step.command, step)
      return `${name} ${next.host ? `remains on ${hostName(next)}` : 'cannot start'}: ${next.stuck}.`
    }
    if (!previous) return `${name} starts on ${hostName(next)}.`
    return previous.host === next.host
      ? []
      : `${name} moves from ${hostName(previous)} to ${hostName(next)}.`
  })
  const removals = [...remaining.values()].map(
    (replica) =>
      `${replicaName(replica)} is removed from ${hostName(replica)}. Its volumes are kept.`,
  )
  const steps = [...changes, ...removals]
  if (steps.length === 0) return { steps: ['No replica is started, moved or removed.'] }
  return { steps, advice: [...advice.values()] }
}

/** Names a service or role that goes down, its URLs, and all that depends on it. */
const describeOutage = (
  group: DashboardItem,
  cluster: ClusterMonitor,
  period = 'in the meantime',
): string[] => {
  const dependents = createImpactFinder(cluster.current().model?.items ?? new Map())(group).map(
    (id) => cluster.item(id).name,
  )
  const affected = [...(group.urls ?? []).map(({ url }) => url), ...dependents]
  return [
    `${group.name} is unavailable ${period}.`,
    ...(affected.length > 0 ? [`This affects ${formatList(affected, MAX_AFFECTED)}.`] : []),
  ]
}

/** Whether the item's service or role stays available while the item is down. */
const describeDowntime = (item: DashboardItem, cluster: ClusterMonitor): string[] => {
  const instance = item.kind === 'child' ? cluster.item(item.parents?.[0] ?? '') : item
  const group = cluster.item(instance.parents?.[0] ?? '')
  const others = group.names?.at(-1)?.to.filter((id) => id !== instance.id).length
  if (others === undefined) return []
  if (others === 0) return describeOutage(group, cluster)
  return [`Its open connections are closed. ${others} more of ${group.name} can accept new ones.`]
}

/** The same for replicas that stop in turn. A service's name leads only to its primary, if it has one. */
const describeTurns = (targets: readonly DashboardItem[], cluster: ClusterMonitor): string[] => {
  const primary = cluster.data.hosts?.replicas.find(
    (replica) => replica.primary && targets.some(({ id }) => id === replicaId(replica)),
  )
  const decisive = primary ? cluster.item(replicaId(primary)) : targets[0]
  return decisive ? describeDowntime(decisive, cluster) : []
}

/** The services that a change of placement leaves without a replica that serves, for good or for a while. */
const describePlacementOutages = (
  before: PlacementView,
  after: PlacementView,
  cluster: ClusterMonitor,
): string[] => {
  const next = new Map(after.replicas.map((replica) => [replicaId(replica), replica]))
  const serving = groupBy(before.replicas, ({ project, service, primary, ready, run }) =>
    (primary ?? ready) && !run ? [toServiceKey(project, service)] : [],
  )
  return (cluster.data.services ?? []).flatMap((service) => {
    const key = serviceKeyOf(service)
    const isKept = (replica: ReplicaView): boolean => {
      const { host, members_needed } = next.get(replicaId(replica)) ?? {}
      if (host !== replica.host) return host !== undefined && !service.in_place
      const isDrained = after.hosts.some(({ id, state }) => id === host && state === 'drained')
      return !(isDrained && members_needed !== undefined && service.wanted > 1)
    }
    if (serving.get(key)?.some(isKept) ?? true) return []
    const remains = after.replicas.some((each) => toServiceKey(each.project, each.service) === key)
    const period = remains ? 'until another replica has taken over' : 'from then on'
    return describeOutage(cluster.item(`service/${key}`), cluster, period)
  })
}

/** The containers to restart. Failing ones come first: the last healthy one may not come back either. */
export const restartTargets = (item: DashboardItem, cluster: ClusterMonitor): DashboardItem[] =>
  (item.parts?.map(cluster.item) ?? [item]).filter(({ source }) => source).sort(byOwnProblem)

const describeRestart = (item: DashboardItem, cluster: ClusterMonitor): string[] => {
  const targets = restartTargets(item, cluster)
  if (!targets[0]) return ['No replica has a container, so nothing happens.']
  return [
    ...targets.map(
      ({ name, where, level }) =>
        `${name} on ${where} ${level === 'off' ? 'runs again' : 'is stopped and started again'}.`,
    ),
    ...(targets.length > 1 ? ['Each waits until the one before it is ready.'] : []),
    ...describeTurns(targets, cluster),
  ]
}

const describeRollback = (item: DashboardItem, cluster: ClusterMonitor): string[] => {
  const { previous, trouble, version } =
    cluster.data.services?.find(({ project, name }) => toServiceKey(project, name) === item.name) ??
    {}
  if (!previous)
    throw new DashboardError('no-answer', 'its earlier version is not known at the moment')
  return [
    ...(trouble && trouble.version !== version
      ? ['The failed update was already rolled back. This goes back one more version.']
      : []),
    `${item.name} rolls back to ${previous.image}, ${formatRelease(previous)}, with the settings and volumes that it had then.`,
    ...(previous.differs.length > 0 ? [`It differs in: ${previous.differs.join(', ')}.`] : []),
    previous.in_place
      ? 'Each replica stops before its replacement starts, so there is a gap.'
      : 'Replicas are replaced one at a time, and each new one starts first.',
    ...(previous.in_place && item.level !== 'off'
      ? describeTurns(restartTargets(item, cluster), cluster)
      : []),
    ...(item.level === 'off' && item.parts?.length
      ? ['It is a job, and runs again in that version.']
      : []),
    'Data is not rolled back.',
    'The Compose file stays as it is, so the next up updates it again.',
  ]
}

/** The steps of an action. Changes of placement come from the scheduler's own simulation. */
export const previewAction = async (
  { verb, id, replicas }: DashboardAction,
  cluster: ClusterMonitor,
  signal: AbortSignal,
): Promise<ActionPreview> => {
  const item = cluster.item(id)
  if (verb === 'restart') return { steps: describeRestart(item, cluster) }
  if (verb === 'rollback') return { steps: describeRollback(item, cluster) }
  if (item.kind === 'node') {
    const steps =
      verb === 'drain'
        ? [
            `${item.name} stops advertising its service, then stops its children.`,
            ...describeDowntime(item, cluster),
          ]
        : [`${item.name} starts its children, and receives connections once all are running.`]
    return { steps }
  }
  if (verb === 'undrain')
    return {
      steps: [`${item.name} takes new replicas again.`],
      advice: [{ text: 'To move others back', command: 'serfnode rebalance' }],
    }
  const fetchPlacement = (query: Record<string, string>) =>
    connectMember(cluster.link(), { target: hostToQuery(cluster.data), signal }).get(
      '/v1/hosts',
      query,
    )
  const simulated = fetchPlacement(
    verb === 'scale'
      ? { scale: `${item.name}=${replicas}` }
      : { drained: id.slice('host/'.length) },
  )
  const [before, after] = await Promise.all([fetchPlacement({}), simulated])
  const { steps, advice } = describePlacementChanges(before, after)
  return { steps: [...describePlacementOutages(before, after, cluster), ...steps], advice }
}
