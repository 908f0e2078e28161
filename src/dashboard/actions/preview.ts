// Describes what an action would do, for the confirmation dialog.

import { toServiceKey } from '../../lib/replica-key.ts'
import type { NextStep } from '../../lib/steps.ts'
import type { PlacementView, ReplicaView } from '../../views/placement-view.ts'
import { formatRelease } from '../../views/text/release-id.ts'
import { replicaName } from '../../views/text/replica-labels.ts'
import { hostToQuery } from '../cluster-data.ts'
import type { ClusterMonitor } from '../collect/monitor.ts'
import { connectMember, DashboardError } from '../link.ts'
import { byOwnProblem, createImpactFinder } from '../model/impact.ts'
import { replicaId } from '../model/services.ts'
import type { ActionPreview, DashboardAction, DashboardItem } from '../protocol.ts'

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

/** Whether the item's service or role stays available while the item is down. */
const describeDowntime = (item: DashboardItem, cluster: ClusterMonitor): string[] => {
  const instance = item.kind === 'child' ? cluster.item(item.parents?.[0] ?? '') : item
  const group = cluster.item(instance.parents?.[0] ?? '')
  const others = group.names?.at(-1)?.to.filter((id) => id !== instance.id).length
  if (others === undefined) return []
  if (others > 0)
    return [`Its open connections are closed. ${others} more of ${group.name} can accept new ones.`]
  const dependents = createImpactFinder(cluster.current().model?.items ?? new Map())(group).map(
    (id) => cluster.item(id).name,
  )
  return [
    `${group.name} is unavailable in the meantime.`,
    ...(dependents.length > 0 ? [`This affects ${dependents.join(', ')}.`] : []),
  ]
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
    ...describeDowntime(targets[0], cluster),
  ]
}

const describeRollback = (item: DashboardItem, { data }: ClusterMonitor): string[] => {
  const { previous, trouble, version } =
    data.services?.find(({ project, name }) => toServiceKey(project, name) === item.name) ?? {}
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
  return describePlacementChanges(...(await Promise.all([fetchPlacement({}), simulated])))
}
