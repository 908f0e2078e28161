// Follows the logs of a project on all hosts, also on those that join or come back later.

import {
  connectClusterEngines,
  type HostEngine,
  readEachEngine,
} from '../../connect/engine/cluster-engines.ts'
import { deferred } from '../../lib/async.ts'
import { isFinalState } from '../../spec/task/status.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import {
  type ContainerSelection,
  isSelected,
  listEngineContainers,
  type ProjectContainer,
} from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'
import { engineKey, followEngines } from '../monitor/follow-engines.ts'
import { createLogFollower, type LogEngine, type LogFollower } from './follower.ts'
import type { LogRange, LogSink } from './read-logs.ts'

export type ProjectLogs = {
  /** Resolves when no selected replica runs or is going to. */
  idle: Promise<void>
  /** Prints the remaining lines, unless the context's signal has aborted, and stops. */
  close(): Promise<void>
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
  const followers = new Map<string, LogFollower<ProjectContainer>>()
  const idle = deferred()
  const { engines } = await connectClusterEngines(context)

  const toLogEngine = (engine: HostEngine): LogEngine<ProjectContainer> => ({
    docker: engine.docker,
    find: () => listEngineContainers(engine, selection),
  })

  const follow = (engine: HostEngine, signal: AbortSignal) => {
    const follower = followers.get(engineKey(engine)) ?? createLogFollower(range, sink)
    followers.set(engineKey(engine), follower)
    return follower.follow(toLogEngine(engine), signal)
  }

  const onPlacement = async (placement: PlacementView | undefined): Promise<void> => {
    const hasEnded = placement
      ? isIdle(placement, selection)
      : !(await listEngineContainers(engines[0]!, selection)).some(({ isUp }) => isUp)
    if (hasEnded) idle.resolve()
  }

  const followed = await followEngines(
    engines,
    { subject: 'logs', selection, follow, onPlacement },
    context,
  )
  return {
    idle: idle.promise,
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
