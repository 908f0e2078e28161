import type { Docker } from '../../drivers/docker/client.ts'
import { type ContainerLogLine, logLines } from '../../drivers/docker/log-lines.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { LABEL } from '../labels.ts'

/** Seconds between the stop signal and SIGKILL, for a container that sets no time of its own. */
const GRACE_S = 10

/** `conflict`: the child has no container now; `unavailable`: there is no engine to ask. */
export class ChildControlError extends SerfnodeError<'conflict' | 'unavailable'> {}

type LogsWanted = { tail: number; follow: boolean; signal: AbortSignal }

export type ChildControl = ReturnType<typeof createChildControl>

/**
 * Starts, stops and restarts children as a person would with `docker stop` and the like. The supervision
 * learns of it from the engine's events and treats it the same way: as a user's wish.
 */
export const createChildControl = ({
  docker,
  owner,
  findReplicaContainer,
}: {
  docker:
    | Pick<
        Docker,
        | 'listContainers'
        | 'inspectContainer'
        | 'startContainer'
        | 'stopContainer'
        | 'restartContainer'
        | 'logs'
      >
    | undefined
  /** Id of the node's container. */
  owner: string | undefined
  /** On a host, whose replicas are shown as children: the name of that one's container. */
  findReplicaContainer?: (child: string) => string | undefined
}) => {
  const engine = () => {
    if (docker) return docker
    throw new ChildControlError('unavailable', 'this node has no Docker socket', {
      retryable: true,
    })
  }
  const containerOf = async (child: string): Promise<string> => {
    const labels = [`${LABEL.owner}=${owner}`, `${LABEL.child}=${child}`]
    const found = await engine().listContainers({ all: true, labels })
    const name = found.length === 0 && findReplicaContainer?.(child)
    if (name)
      found.push(
        ...(await engine().listContainers({ all: true, labels: [LABEL.replica], names: [name] })),
      )
    const best = found.find(({ State }) => State === 'running') ?? found[0]
    if (best) return best.Id
    throw new ChildControlError('conflict', `child ${child} has no container now`)
  }
  const graceOf = async (id: string): Promise<{ timeoutS: number }> => {
    const { Config } = await engine().inspectContainer(id)
    return { timeoutS: Config.StopTimeout ?? GRACE_S }
  }

  const linesOf = (id: string, how: LogsWanted): AsyncIterable<ContainerLogLine> =>
    logLines(engine().logs(id, { ...how, timestamps: true }))

  return {
    /** Rejects when there is no container; what fails later fails while it is read. */
    logs: async (child: string, how: LogsWanted): Promise<AsyncIterable<ContainerLogLine>> =>
      linesOf(await containerOf(child), how),
    /** The node's own; rejects when there is no engine. */
    ownLogs: async (how: LogsWanted): Promise<AsyncIterable<ContainerLogLine>> =>
      linesOf(owner ?? '', how),
    start: async (child: string): Promise<void> =>
      engine().startContainer(await containerOf(child)),
    stop: async (child: string): Promise<void> => {
      const id = await containerOf(child)
      await engine().stopContainer(id, await graceOf(id))
    },
    restart: async (child: string): Promise<void> => {
      const id = await containerOf(child)
      await engine().restartContainer(id, await graceOf(id))
    },
  }
}
