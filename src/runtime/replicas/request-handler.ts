// Every request for a replica of this host ends here, whether a command, the dashboard, the API or
// a handler has made it. It is carried out even if its caller disappears.
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { replicaKeyOfId } from '../../lib/replica-key.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'
import { type ObservedContainer, runKey, toObservedContainer } from '../observed-container.ts'
import { type ManualStop, requirePreStop, stopOrRestart } from './manual-stop.ts'
import { type ReplicaRequest, ReplicaRequestError } from './outcomes/replica-requests.ts'

type StopRequest = ManualStop & Pick<ReplicaRequest, 'key'>

type RequestHandlerOptions = {
  docker: RuntimeDocker
  /** Changes the replica's outcome, in a pass of the reconciler. */
  submit(request: ReplicaRequest): Promise<void>
  /** Called when the answer of `isRestarting` may have changed. */
  onChange(): void
  signal: AbortSignal
}

export type ReplicaRequestHandler = ReturnType<typeof createRequestHandler>['request']

/** A request resolves when its containers have stopped or restarted. A start is only saved by then. */
export const createRequestHandler = ({
  docker,
  submit,
  onChange,
  signal,
}: RequestHandlerOptions) => {
  /** The keys of the replicas with a restart that no later stop has cancelled. */
  const wantedRestarts = new Set<string>()
  const underWay = new Map<string, Promise<void>>()

  /** A command that is repeated joins the work that it has begun. */
  const share = (id: string, work: () => Promise<void>): Promise<void> => {
    const shared = underWay.get(id) ?? work().finally(() => underWay.delete(id))
    underWay.set(id, shared)
    return shared
  }

  const preStop = (container: ObservedContainer): Promise<void> =>
    share(`pre_stop ${runKey(container)}`, () => requirePreStop(docker, container, signal))

  const shutDown = async (request: StopRequest): Promise<void> => {
    await submit({ action: 'stop', key: request.key })
    const stop = async (container: ObservedContainer): Promise<void> => {
      await preStop(container)
      await stopOrRestart(docker, container, request)
    }
    await Promise.all((await listRunning(docker, request.key)).map(stop))
  }

  const restart = async (request: StopRequest): Promise<void> => {
    const { key } = request
    const assertNotCancelled = (): void => {
      if (wantedRestarts.has(key)) return
      throw new ReplicaRequestError('conflict', `restart ${key}: it was stopped meanwhile`)
    }
    wantedRestarts.add(key)
    const [container] = await listRunning(docker, key)
    assertNotCancelled()
    await submit({ action: 'start', key })
    if (!container) return
    const work = share(`${restartPrefix(container)}${request.timeoutS}`, async () => {
      await preStop(container)
      assertNotCancelled()
      await stopOrRestart(docker, container, request)
    })
    onChange()
    await work.finally(onChange)
  }

  const handle = (request: ReplicaRequest | StopRequest): Promise<void> => {
    if (request.action !== 'start') wantedRestarts.delete(request.key)
    switch (request.action) {
      case 'restart':
        return restart(request)
      case 'shutdown':
        return shutDown(request)
      default:
        return submit(request)
    }
  }

  return {
    request: handle,
    isRestarting: (container: ObservedContainer | undefined): boolean =>
      container?.status === 'running' &&
      [...underWay.keys()].some((id) => id.startsWith(restartPrefix(container))),
  }
}

const restartPrefix = (container: ObservedContainer): string => `restart ${runKey(container)} `

/** Two during an update, the newer first. The last pass may have missed one that has just started. */
const listRunning = async (docker: RuntimeDocker, key: string): Promise<ObservedContainer[]> => {
  const own = (await docker.listContainers({ labels: [LABEL.replica] })).filter(
    ({ Labels }) => replicaKeyOfId(Labels[LABEL.replica] ?? '') === key,
  )
  const inspects = await Promise.all(own.map(({ Id }) => inspectIfExists(docker, Id)))
  return inspects.flatMap((inspect) => (inspect ? toObservedContainer(inspect) : []))
}
