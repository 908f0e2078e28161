// Follows the logs of a project on all hosts, also on those that join or come back later.

import {
  connectClusterEngines,
  type HostEngine,
  readEachEngine,
  toHostEngines,
} from '../../connect/engine/cluster-engines.ts'
import { findHost } from '../../connect/nodes/find-host.ts'
import { deferred } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { pause } from '../../lib/time.ts'
import { isFinalState } from '../../spec/task/status.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import {
  type ContainerSelection,
  isSelected,
  listEngineContainers,
  type ProjectContainer,
} from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'
import { createLogFollower, type LogEngine, type LogFollower } from './follower.ts'
import type { LogRange, LogSink } from './read-logs.ts'

const RETRY_MS = 2_000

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

/** The hosts that were drained of the selected replicas, as one is before it leaves. */
const listVacatedHosts = (
  { hosts, replicas }: PlacementView,
  selection: ContainerSelection,
): string[] => {
  const active = replicas.filter(
    (replica) => isSelected(replica, selection) && !isFinalState(replica.status?.state),
  )
  return hosts
    .filter(({ state, left }) => state === 'drained' || left)
    .flatMap(({ id }) => (active.some(({ host }) => host === id) ? [] : id))
}

const engineKey = ({ isLocal, hostId = '' }: HostEngine): string => (isLocal ? '' : hostId)

/** Resolves once no new line can be missed. With `tail: 0`, only those are printed. */
export const followProjectLogs = async (
  selection: ContainerSelection,
  range: LogRange,
  sink: LogSink<ProjectContainer>,
  context: OperationContext,
): Promise<ProjectLogs> => {
  const closed = new AbortController()
  const signal = AbortSignal.any([context.signal, closed.signal])
  const followers = new Map<string, LogFollower<ProjectContainer>>()
  /** By host. A connection to a host that has lost power would stay open and silent. */
  const connections = new Map<string, AbortController>()
  const loops: Promise<void>[] = []
  const idle = deferred()
  let vacated: readonly string[] = []
  let { engines } = await connectClusterEngines(context)

  const toLogEngine = (engine: HostEngine): LogEngine<ProjectContainer> => ({
    docker: engine.docker,
    find: () => listEngineContainers(engine, selection),
  })

  /** Follows one host for good, whenever it is reachable. */
  const followHost = async (key: string, onOpen: () => void): Promise<void> => {
    const follower = createLogFollower(range, sink)
    followers.set(key, follower)
    for (let hasWarned = false; !signal.aborted; await pause(RETRY_MS, signal)) {
      const engine = engines.find((candidate) => engineKey(candidate) === key)
      if (!engine) continue
      const connection = new AbortController()
      connections.set(key, connection)
      try {
        const until = AbortSignal.any([signal, connection.signal])
        const { ended } = await follower.follow(toLogEngine(engine), until)
        hasWarned = false
        onOpen()
        await ended
        connection.signal.throwIfAborted()
      } catch (error) {
        const reason = `the logs of ${engine.host || 'this host'} pause: ${describeError(error)}`
        if (!hasWarned && !signal.aborted && !vacated.includes(key))
          warn(context.err, printable(reason))
        hasWarned = true
        onOpen()
      }
    }
    onOpen()
  }

  const followNewHosts = async (): Promise<void> => {
    const keys = engines.map(engineKey).filter((key) => !followers.has(key))
    await Promise.all(
      keys.map((key) => new Promise<void>((resolve) => loops.push(followHost(key, resolve)))),
    )
  }

  /** Returns when the host's node is gone, as after `down`. */
  const watchPlacement = async (): Promise<void> => {
    const node = await findHost({ ...context, signal })
    if (!node) {
      const containers = await listEngineContainers(engines[0]!, selection)
      return containers.some(({ isUp }) => isUp) ? undefined : idle.resolve()
    }
    for await (const placement of node.watch('/v1/hosts')) {
      engines = toHostEngines({ ...node, signal: context.signal }, placement)
      vacated = listVacatedHosts(placement, selection)
      for (const [key, connection] of connections) {
        if (!engines.map(engineKey).includes(key)) connection.abort(new Error('it is unreachable'))
      }
      await followNewHosts()
      if (isIdle(placement, selection)) idle.resolve()
    }
  }

  const keepWatching = async (): Promise<void> => {
    for (; !signal.aborted; await pause(RETRY_MS, signal)) {
      await watchPlacement().catch(() => {
        // The node restarts or is replaced. If logs are affected, `followHost` says so.
      })
    }
  }

  await followNewHosts()
  const watching = keepWatching()
  return {
    idle: idle.promise,
    close: async () => {
      closed.abort()
      await watching
      await Promise.all(loops)
      if (context.signal.aborted) return
      const drain = async (engine: HostEngine): Promise<never[]> => {
        await followers.get(engineKey(engine))?.drain(toLogEngine(engine), context.signal)
        return []
      }
      await readEachEngine(engines, drain, context)
    },
  }
}
