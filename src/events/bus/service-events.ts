// The events of replicas, releases and hosts. Each node derives them from its own catalog, as it
// does the events of members. None of them is gossiped, so Serf's limits of size and rate do not apply.

import {
  indexById,
  type ReplicaSnapshot,
  type ReplicaSource,
} from '../../cluster/catalog/replicas/replica-catalog.ts'
import type {
  CatalogHost,
  CatalogReplica,
  CatalogService,
  ReplicaHealth,
} from '../../cluster/catalog/replicas/schema.ts'
import {
  listServiceEntries,
  type ServiceEntry,
} from '../../cluster/catalog/replicas/service-entries.ts'
import { SERVICE_EVENTS, type ServiceEventType } from '../../spec/event-names.ts'
import type { EventSubject, ServiceEvent } from './types.ts'

type SubjectChange = readonly [ServiceEventType, EventSubject]

type ServiceEventsOptions = {
  replicas: ReplicaSource
  /** When this node started, in Unix ms. What happened before is no event. */
  startedAt: number
  publish(event: ServiceEvent): void
  signal: AbortSignal
}

/** Publishes the net changes of the catalog, until the signal aborts. */
export const emitServiceEvents = async (options: ServiceEventsOptions): Promise<void> => {
  const { replicas, startedAt, publish, signal } = options
  const changes = replicas.changes(signal)
  const diff = createServiceDiffer(replicas.snapshot(), startedAt)
  for await (const _ of changes) for (const event of diff(replicas.snapshot())) publish(event)
}

/** Returns a function from the next snapshot to the events that lead to it, one for each type. */
export const createServiceDiffer = (initial: ReplicaSnapshot, startedAt: number) => {
  let previous = initial
  /** By replica id: the replica when its state was last known. */
  let known = rememberReplicas(new Map(), initial)
  let releases = rememberReleases(new Map(), initial)
  return (next: ReplicaSnapshot): ServiceEvent[] => {
    if (previous.version === 0) {
      previous = asOf(next, startedAt)
      known = rememberReplicas(known, previous)
      releases = rememberReleases(releases, previous)
    }
    const changes = [
      ...diffHosts(previous.hosts, next.hosts),
      ...diffReplicas(known, previous, next),
      ...diffReleases(releases, next),
    ]
    known = rememberReplicas(known, next)
    releases = rememberReleases(releases, next)
    previous = next
    return SERVICE_EVENTS.flatMap((type) => {
      const subjects = changes.flatMap(([changeType, subject]) =>
        changeType === type ? subject : [],
      )
      return subjects.length > 0 ? { type, subjects } : []
    })
  }
}

/** Leaves out what has changed since `time`, as far as the snapshot tells. */
const asOf = (snapshot: ReplicaSnapshot, time: number): ReplicaSnapshot => ({
  ...snapshot,
  services: snapshot.services.map(({ release, ...service }) =>
    release && (release.at ?? 0) < time ? { ...service, release } : service,
  ),
  replicas: snapshot.replicas.filter(({ since = 0 }) => since < time),
})

/** A replica whose host does not report keeps its state, and one without a host its last host. */
const rememberReplicas = (
  known: ReadonlyMap<string, CatalogReplica>,
  { replicas }: ReplicaSnapshot,
): ReadonlyMap<string, CatalogReplica> =>
  indexById(
    replicas.map((replica) => {
      const before = known.get(replica.id)
      if (!before) return replica
      if (replica.health === 'unknown') return before
      return replica.host === undefined && before.host ? { ...replica, host: before.host } : replica
    }),
  )

/** By service id. */
type KnownReleases = ReadonlyMap<string, CatalogService['release']>

/** A node that turns to another host may see an earlier release of a service again. */
const rememberReleases = (known: KnownReleases, { services }: ReplicaSnapshot): KnownReleases =>
  new Map(
    services.map(({ id, release }) => {
      const before = known.get(id)
      return [id, (release?.number ?? 0) < (before?.number ?? 0) ? before : release]
    }),
  )

const diffHosts = (before: readonly CatalogHost[], after: readonly CatalogHost[]) => {
  const previous = indexById(before)
  return after.flatMap(({ id, name, state }): SubjectChange[] => {
    const was = previous.get(id)?.state
    const subject = { id: name, host: name }
    if (was === 'up' && state === 'lost') return [['host-lost', subject]]
    return was === 'lost' && state === 'up' ? [['host-back', subject]] : []
  })
}

const diffReplicas = (
  known: ReadonlyMap<string, CatalogReplica>,
  before: ReplicaSnapshot,
  after: ReplicaSnapshot,
): SubjectChange[] => {
  const hosts = indexById([...before.hosts, ...after.hosts])
  const describe = ({ service }: ServiceEntry, replica: CatalogReplica): EventSubject => {
    const { id, number, reason } = replica
    const host = hosts.get(replica.host ?? '')?.name
    const { project, name } = service
    return { id, project, service: name, number, ...(host && { host }), ...(reason && { reason }) }
  }
  const changed = listServiceEntries(after).flatMap((entry) =>
    entry.replicas.flatMap(({ replica }) => {
      const was = known.get(replica.id)
      return classifyReplica(was, replica).map((type): SubjectChange => {
        const from = type === 'replica-moved' && hosts.get(was?.host ?? '')?.name
        return [type, { ...describe(entry, replica), ...(from && { from_host: from }) }]
      })
    }),
  )
  const remaining = indexById(after.replicas)
  const removed = listServiceEntries(before).flatMap((entry) =>
    entry.replicas.flatMap(({ replica }): SubjectChange[] =>
      !remaining.has(replica.id) && isActive(known.get(replica.id)?.health)
        ? [['replica-stopped', { ...describe(entry, replica), reason: 'removed' }]]
        : [],
    ),
  )
  return [...changed, ...removed]
}

const isRunning = (health: ReplicaHealth | undefined): boolean =>
  health === 'starting' || health === 'ready' || health === 'unhealthy'

const isActive = (health: ReplicaHealth | undefined): boolean =>
  isRunning(health) || health === 'crash-loop'

/** The restarts of a crash loop are one event. */
const classifyReplica = (
  before: CatalogReplica | undefined,
  after: CatalogReplica,
): ServiceEventType[] => {
  if (before === after || after.health === 'unknown') return []
  const hasMoved = Boolean(before?.host && after.host && before.host !== after.host)
  const isNewRun = hasMoved || !isActive(before?.health) || before?.run !== after.run
  const isUnseenJob =
    after.health === 'done' && before?.health !== 'done' && !isActive(before?.health)
  const hasStarted = (isRunning(after.health) && isNewRun) || isUnseenJob
  const hasBecome = (health: ReplicaHealth): boolean =>
    after.health === health && (before?.health !== health || hasStarted)
  const hasEnded = hasBecome('done') || (hasBecome('stopped') && isRunning(before?.health))
  const conditions: [ServiceEventType, boolean][] = [
    ['replica-moved', hasMoved],
    ['replica-started', hasStarted],
    ['replica-ready', hasBecome('ready')],
    ['replica-unhealthy', hasBecome('unhealthy')],
    ['replica-crash-loop', hasBecome('crash-loop')],
    ['replica-stopped', hasEnded],
  ]
  return conditions.flatMap(([type, applies]) => (applies ? type : []))
}

const EVENT_BY_OUTCOME = new Map<string, ServiceEventType>([
  ['deployed', 'release-finished'],
  ['rolled-back', 'release-rolled-back'],
  ['failed', 'release-failed'],
])

const diffReleases = (known: KnownReleases, after: ReplicaSnapshot): SubjectChange[] => {
  return after.services.flatMap(({ id, project, name, release }): SubjectChange[] => {
    const was = known.get(id)
    const type = EVENT_BY_OUTCOME.get(release?.outcome ?? '')
    if (!release || !type || release.number < (was?.number ?? 0)) return []
    if (was?.id === release.id && was.outcome === release.outcome) return []
    const { number, reason } = release
    const reference = { release: number, ...(release.name && { release_name: release.name }) }
    return [[type, { id, project, service: name, ...reference, ...(reason && { reason }) }]]
  })
}
