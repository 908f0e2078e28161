// Follows the logs of a project on all hosts, also on those that join or come back later.

import {
  connectClusterEngines,
  type HostEngine,
  readEachEngine,
} from '../../connect/engine/cluster-engines.ts'
import { deferred } from '../../lib/async.ts'
import { createLogFollower, type LogFollower } from '../../runtime/logs/follower.ts'
import type { LoggingContainer, LogRange, LogSink } from '../../runtime/logs/read-logs.ts'
import { isFinalState } from '../../spec/task/status.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import {
  type ContainerSelection,
  isSelected,
  listEngineContainers,
  type ProjectContainer,
} from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'
import { type EngineFollower, engineKey, followEngines } from '../monitor/follow-engines.ts'

export type ProjectLogs = {
  /** Resolves when no selected replica runs or is going to. */
  idle: Promise<void>
  /** Prints the remaining lines, unless the context's signal has aborted, and stops. */
  close(): Promise<void>
}

export type HostLogs<Source> = Partial<Pick<EngineFollower, 'selection' | 'onPlacement'>> & {
  engines: readonly HostEngine[]
  find(engine: HostEngine): Promise<Source[]>
}

const isIdle = ({ replicas }: PlacementView, selection: ContainerSelection): boolean =>
  replicas
    .filter((replica) => isSelected(replica, selection))
    .every(({ status, run }) =>
      run ? !['pending', 'running'].includes(run.state) : isFinalState(status?.state),
    )

/** Resolves once no new line can be missed. With `tail: 0`, only those are printed. */
export const followProjectLogs = async (
  selection: ContainerSelection,
  range: LogRange,
  sink: LogSink<ProjectContainer>,
  context: OperationContext,
): Promise<ProjectLogs> => {
  const idle = deferred()
  const { engines } = await connectClusterEngines(context)
  const find = (engine: HostEngine) => listEngineContainers(engine, selection)
  const onPlacement = async (placement: PlacementView | undefined): Promise<void> => {
    const hasEnded = placement
      ? isIdle(placement, selection)
      : !(await find(engines[0]!)).some(({ isUp }) => isUp)
    if (hasEnded) idle.resolve()
  }
  const followed = await followHostLogs(
    { engines, find, selection, onPlacement },
    range,
    sink,
    context,
  )
  return { idle: idle.promise, close: followed.close }
}

/** Follows the containers that `find` gives on each host. A host's log goes on where it has paused. */
export const followHostLogs = async <Source extends LoggingContainer>(
  { engines, find, selection = {}, ...hooks }: HostLogs<Source>,
  range: LogRange,
  sink: LogSink<Source>,
  context: OperationContext,
): Promise<Pick<ProjectLogs, 'close'>> => {
  const followers = new Map<string, LogFollower<Source>>()
  const toLogEngine = (engine: HostEngine) => ({ docker: engine.docker, find: () => find(engine) })

  const follow = (engine: HostEngine, signal: AbortSignal) => {
    const follower = followers.get(engineKey(engine)) ?? createLogFollower(range, sink)
    followers.set(engineKey(engine), follower)
    return follower.follow(toLogEngine(engine), signal)
  }

  const follower = { ...hooks, subject: 'logs', selection, follow }
  const followed = await followEngines(engines, follower, context)
  return {
    close: async () => {
      await followed.close()
      if (context.signal.aborted) return
      const drain = async (engine: HostEngine): Promise<never[]> => {
        await followers.get(engineKey(engine))?.drain(toLogEngine(engine), context.signal)
        return []
      }
      await readEachEngine(followed.engines(), drain, context)
    },
  }
}
