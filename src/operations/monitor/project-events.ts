// The engines' events about the replicas of a project, from all hosts.

import {
  connectClusterEngines,
  type HostEngine,
  readEachEngine,
} from '../../connect/engine/cluster-engines.ts'
import type { DockerEvent } from '../../drivers/docker/client.ts'
import { parseReplicaId } from '../../lib/replica-key.ts'
import { deadlineSignal, pause } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import {
  type ContainerSelection,
  isSelected,
  PROJECT_LABEL,
} from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'
import { engineKey, followEngines } from './follow-engines.ts'

const HISTORY_TIMEOUT_MS = 30_000
/** A timer cannot wait for weeks. */
const MAX_PAUSE_MS = 3_600_000

export type ReplicaEvent = DockerEvent & { service: string; host: string }

/** In Unix seconds. */
export type EventPeriod = { since?: number; until?: number }

/** Past events come sorted by time, and new ones as they arrive. Ends at `until`, or on abort. */
export const followProjectEvents = async (
  selection: ContainerSelection & { project: string },
  period: EventPeriod,
  onEvent: (event: ReplicaEvent) => void,
  context: OperationContext,
): Promise<{ isPartial?: boolean }> => {
  const now = Date.now() / 1000
  // As in Docker, `until` alone also asks for the past.
  const { since = period.until === undefined ? now : 0, until = Number.POSITIVE_INFINITY } = period
  const filters = { type: ['container'], label: [`${PROJECT_LABEL}=${selection.project}`] }
  const cluster = await connectClusterEngines(context)
  /** The `timeNano` of each engine's last event, where a broken stream resumes. */
  const positions = new Map<string, number>()

  const emit = (engine: HostEngine, event: DockerEvent): void => {
    positions.set(engineKey(engine), event.timeNano)
    const id = event.Actor.Attributes[LABEL.replica]
    const replica = id && parseReplicaId(id)
    if (replica && isSelected(replica, selection))
      onEvent({ ...event, service: replica.service, host: engine.host })
  }

  const readPast = async (engine: HostEngine) => {
    const signal = deadlineSignal(HISTORY_TIMEOUT_MS, context.signal)
    const events = engine.docker.events({ filters, since, until: Math.min(now, until), signal })
    const past: { engine: HostEngine; event: DockerEvent }[] = []
    for await (const event of events) past.push({ engine, event })
    signal.throwIfAborted()
    return past
  }

  const follow = async (engine: HostEngine, signal: AbortSignal) => {
    const position = positions.get(engineKey(engine)) ?? 0
    const events = engine.docker.events({ filters, since: position / 1e9 || since, signal })
    await events.opened
    const read = async (): Promise<void> => {
      for await (const event of events) if (event.timeNano > position) emit(engine, event)
    }
    return { ended: read() }
  }

  const past = since < now ? await readEachEngine(cluster.engines, readPast, context) : []
  past.sort((a, b) => a.event.timeNano - b.event.timeNano)
  for (const { engine, event } of past) emit(engine, event)
  if (until <= now) return cluster
  const followed = await followEngines(
    cluster.engines,
    { subject: 'events', selection, follow },
    context,
  )
  while (!context.signal.aborted && Date.now() < until * 1000)
    await pause(Math.min(MAX_PAUSE_MS, until * 1000 - Date.now()), context.signal)
  await followed.close()
  return cluster
}
