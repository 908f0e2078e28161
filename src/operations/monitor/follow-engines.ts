// Keeps a stream open to the engine of each host, also of those that join or come back later.

import { type HostEngine, toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { findHost } from '../../connect/nodes/find-host.ts'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { pause } from '../../lib/time.ts'
import { isFinalState } from '../../spec/task/status.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { type ContainerSelection, isSelected } from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'

const RETRY_MS = 2_000

export type EngineFollower = {
  /** What pauses when a host fails, in the plural: `logs`. */
  subject: string
  selection: ContainerSelection
  /** Resolves when the stream is open. `ended` resolves after an abort, and rejects if the engine fails. */
  follow(engine: HostEngine, signal: AbortSignal): Promise<{ ended: Promise<void> }>
  /** Called at each change, and repeatedly with undefined while no node runs here. */
  onPlacement?(placement: PlacementView | undefined): Promise<void> | void
}

export type FollowedEngines = {
  /** Those that are reachable now. */
  engines(): readonly HostEngine[]
  close(): Promise<void>
}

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

/** This host's key stays the same while its node comes and goes. */
export const engineKey = ({ isLocal, hostId = '' }: HostEngine): string => (isLocal ? '' : hostId)

/** Resolves when each of the `initial` engines has opened its stream or failed. */
export const followEngines = async (
  initial: readonly HostEngine[],
  { subject, selection, follow, onPlacement }: EngineFollower,
  context: OperationContext,
): Promise<FollowedEngines> => {
  const closed = new AbortController()
  const signal = AbortSignal.any([context.signal, closed.signal])
  const followed = new Set<string>()
  /** By host. A connection to a host that has lost power would stay open and silent. */
  const connections = new Map<string, AbortController>()
  const loops: Promise<void>[] = []
  let vacated: readonly string[] = []
  let engines = initial

  /** Follows one host for good, whenever it is reachable. */
  const followHost = async (key: string, onOpen: () => void): Promise<void> => {
    followed.add(key)
    for (let hasWarned = false; !signal.aborted; await pause(RETRY_MS, signal)) {
      const engine = engines.find((candidate) => engineKey(candidate) === key)
      if (!engine) continue
      const connection = new AbortController()
      connections.set(key, connection)
      try {
        const until = AbortSignal.any([signal, connection.signal])
        const { ended } = await follow(engine, until)
        hasWarned = false
        onOpen()
        await ended
        connection.signal.throwIfAborted()
      } catch (error) {
        const reason = `the ${subject} of ${engine.host || 'this host'} pause: ${describeError(error)}`
        if (!hasWarned && !signal.aborted && !vacated.includes(key)) warn(context.err, reason)
        hasWarned = true
        onOpen()
      }
    }
    onOpen()
  }

  const followNewHosts = async (): Promise<void> => {
    const keys = engines.map(engineKey).filter((key) => !followed.has(key))
    await Promise.all(
      keys.map((key) => new Promise<void>((resolve) => loops.push(followHost(key, resolve)))),
    )
  }

  /** Returns when the host's node is gone, as after `down`. */
  const watchPlacement = async (): Promise<void> => {
    const node = await findHost({ ...context, signal })
    if (!node) return onPlacement?.(undefined)
    for await (const placement of node.watch('/v1/hosts')) {
      engines = toHostEngines({ ...node, signal: context.signal }, placement)
      vacated = listVacatedHosts(placement, selection)
      for (const [key, connection] of connections) {
        if (!engines.map(engineKey).includes(key)) connection.abort(new Error('it is unreachable'))
      }
      await followNewHosts()
      await onPlacement?.(placement)
    }
  }

  const keepWatching = async (): Promise<void> => {
    for (; !signal.aborted; await pause(RETRY_MS, signal)) {
      await watchPlacement().catch(() => {
        // The node restarts or is replaced. If a stream is affected, `followHost` says so.
      })
    }
  }

  await followNewHosts()
  const watching = keepWatching()
  return {
    engines: () => engines,
    close: async () => {
      closed.abort()
      await watching
      await Promise.all(loops)
    },
  }
}
