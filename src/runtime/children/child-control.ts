import type { Docker } from '../../drivers/docker/client.ts'
import { type ContainerLogLine, logLines } from '../../drivers/docker/log-lines.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { replicaKeyOfId } from '../../lib/replica-key.ts'
import type { ChildSettings } from '../../spec/types.ts'
import { updateContainerFiles } from '../files/container-files.ts'
import type { FileVolumeDocker } from '../files/file-volume.ts'
import { readHookLabel } from '../hooks/hook-label.ts'
import { LABEL } from '../labels.ts'
import { runStartOf } from '../observed-container.ts'
import { DEFAULT_GRACE_S } from '../remove-container.ts'
import { readChildFiles } from './child-files.ts'

/** `conflict`: the child has no container at the moment. `unavailable`: the node has no engine. */
export class ChildControlError extends SerfnodeError<'conflict' | 'unavailable'> {}

type ChildLogOptions = { tail: number; follow: boolean; signal: AbortSignal }

export type ChildRequest = {
  child: string
  action: 'start' | 'stop' | 'restart'
  isRunning: boolean
  /** Only for a container with `post_start` hooks, which a restart waits for. */
  readRunStart?: (() => Promise<number>) | undefined
}

export type ChildControl = ReturnType<typeof createChildControl>

/**
 * Starts, stops and restarts children as a user would with `docker stop` and the like. The
 * reconciler sees the engine's events and treats them as manual actions. A replica is left to its
 * host, which runs its hooks.
 */
export const createChildControl = ({
  docker,
  owner,
  children = [],
  findReplicaContainer,
  controlReplica,
}: {
  docker:
    | (FileVolumeDocker &
        Pick<
          Docker,
          | 'listContainers'
          | 'startContainer'
          | 'stopContainer'
          | 'restartContainer'
          | 'logs'
          | 'events'
        >)
    | undefined
  /** The id of the node's container. */
  owner: string | undefined
  children?: readonly Pick<ChildSettings, 'name' | 'files'>[]
  /** A host lists its replicas as children. Returns the container name of such a replica. */
  findReplicaContainer?: (child: string) => string | undefined
  /** Resolves to whether the host has done it. */
  controlReplica?: (request: ChildRequest) => Promise<boolean>
}) => {
  const engine = () => {
    if (docker) return docker
    throw new ChildControlError('unavailable', 'this node has no Docker socket', {
      retryable: true,
    })
  }
  const list = (...labels: string[]) => engine().listContainers({ all: true, labels })
  const listOfChild = (child: string) => list(`${LABEL.owner}=${owner}`, `${LABEL.child}=${child}`)
  const findContainer = async (child: string) => {
    const containers = await listOfChild(child)
    const name = containers.length === 0 && findReplicaContainer?.(child)
    if (name)
      containers.push(
        ...(await engine().listContainers({ all: true, labels: [LABEL.replica], names: [name] })),
      )
    const container = containers.find(({ State }) => State === 'running') ?? containers[0]
    if (container)
      return {
        id: container.Id,
        state: container.State,
        labels: container.Labels,
        isReplica: Boolean(name),
      }
    throw new ChildControlError('conflict', `child ${child} has no container at the moment`)
  }
  const readStopTimeout = async (id: string): Promise<{ timeoutS: number }> => {
    const { Config } = await engine().inspectContainer(id)
    return { timeoutS: Config.StopTimeout ?? DEFAULT_GRACE_S }
  }
  const control =
    (action: ChildRequest['action']) =>
    async (child: string): Promise<void> => {
      const { id, state, labels, isReplica } = await findContainer(child)
      const isRunning = state === 'running' || state === 'paused'
      const readRunStart =
        isReplica && readHookLabel(labels).post_start.length > 0
          ? () => engine().inspectContainer(id).then(runStartOf)
          : undefined
      if (isReplica && (await controlReplica?.({ child, action, isRunning, readRunStart }))) return
      if (action === 'stop') return engine().stopContainer(id, await readStopTimeout(id))
      const { files = [] } = children.find(({ name }) => name === child) ?? {}
      await updateContainerFiles(engine(), id, await readChildFiles(files))
      if (action === 'start') return engine().startContainer(id)
      await engine().restartContainer(id, await readStopTimeout(id))
    }

  const readLogs = (id: string, options: ChildLogOptions): AsyncIterable<ContainerLogLine> =>
    logLines(engine().logs(id, { ...options, timestamps: true }))

  const replicaKeyOf = (labels: Readonly<Record<string, string>>): string =>
    replicaKeyOfId(labels[LABEL.replica] ?? '')

  return {
    /**
     * Rejects if there is no container. Later errors surface during iteration. With `follow` it covers
     * all containers that the child has, now or later; an update gives a replica two at once.
     */
    logs: async (
      child: string,
      options: ChildLogOptions,
    ): Promise<AsyncIterable<ContainerLogLine>> => {
      const { id, labels, isReplica } = await findContainer(child)
      if (!options.follow) return readLogs(id, options)
      const find = async () =>
        (await (isReplica ? list(LABEL.replica) : listOfChild(child)))
          .filter(({ Labels }) => replicaKeyOf(Labels) === replicaKeyOf(labels))
          .map(({ Id }) => ({ containerId: Id }))
      const { followLines } = await import('../logs/follower.ts')
      return followLines({ docker: engine(), find }, options)
    },
    /** The logs of the node itself. Rejects if there is no engine. */
    ownLogs: async (options: ChildLogOptions): Promise<AsyncIterable<ContainerLogLine>> =>
      readLogs(owner ?? '', options),
    start: control('start'),
    stop: control('stop'),
    restart: control('restart'),
  }
}
