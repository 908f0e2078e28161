// The resource usage of a project's containers, on all hosts.

import type { HostEngine } from '../../connect/engine/cluster-engines.ts'
import { type MeasuredUsage, NO_USAGE } from '../../drivers/docker/api/measured-usage.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { pause } from '../../lib/time.ts'
import type { HostView } from '../../views/placement-view.ts'
import {
  type ContainerSelection,
  listEngineContainers,
  type ProjectContainer,
} from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'
import { hasProcess } from '../lifecycle/replica-target.ts'
import { type EngineFollower, engineKey, followEngines } from './follow-engines.ts'

const INTERVAL_MS = 1_000

export type MeasuredContainer = ProjectContainer & { usage: MeasuredUsage }

/** `all` includes stopped containers. */
export type StatsSelection = ContainerSelection & { all: boolean }

export type StatsFrame = {
  containers: readonly MeasuredContainer[]
  hostCount: number
  /** The names of the hosts that have no current figures. */
  missing: readonly string[]
}

export const measureEngine = async (
  engine: HostEngine,
  selection: StatsSelection,
  signal: AbortSignal,
): Promise<MeasuredContainer[]> => {
  const measure = async (container: ProjectContainer): Promise<MeasuredContainer[]> => {
    if (!hasProcess(container)) return selection.all ? [{ ...container, usage: NO_USAGE }] : []
    try {
      return [{ ...container, usage: await engine.docker.measure(container.containerId, signal) }]
    } catch (error) {
      // The container has just stopped.
      if (isDockerError(error, 'conflict') || isDockerError(error, 'not-found')) return []
      throw error
    }
  }
  return (await Promise.all((await listEngineContainers(engine, selection)).map(measure))).flat()
}

/** Shows the latest figures each second, until the signal aborts. A slow host delays no other. */
export const followProjectStats = async (
  engines: readonly HostEngine[],
  selection: StatsSelection,
  show: (frame: StatsFrame) => void,
  context: OperationContext,
): Promise<void> => {
  const latest = new Map<string, MeasuredContainer[]>()
  let others: readonly HostView[] | undefined
  const follower: EngineFollower = {
    subject: 'statistics',
    selection,
    onPlacement: (placement) => {
      if (placement)
        others = placement.hosts.filter(({ id, left }) => id !== placement.self && !left)
    },
    follow: async (engine, signal) => {
      const refresh = async () =>
        latest.set(engineKey(engine), await measureEngine(engine, selection, signal))
      const repeat = async (): Promise<void> => {
        while (!signal.aborted) await Promise.all([refresh(), pause(INTERVAL_MS, signal)])
      }
      await refresh()
      return { ended: repeat().finally(() => latest.delete(engineKey(engine))) }
    },
  }
  const followed = await followEngines(engines, follower, context)
  try {
    for (; !context.signal.aborted; await pause(INTERVAL_MS, context.signal)) {
      const hosts = [{ id: '', name: 'this host' }, ...(others ?? [])]
      show({
        containers: [...latest.values()].flat(),
        hostCount: others ? hosts.length : engines.length,
        missing: hosts.flatMap(({ id, name }) => (latest.has(id) ? [] : name)),
      })
    }
  } finally {
    await followed.close()
  }
}
