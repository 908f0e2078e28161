// What the job and the helper of a command have in common: both run the worker, with the engine's socket.
import type { HostClient } from '../../connect/api/host-client.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { DEFAULT_DOCKER_SOCKET, toHostPath } from '../run-node/host-path.ts'

/** With a file, it is the job. Without one, it reads a request from its input. */
export const WORKER_COMMAND = ['serfnode', '__backup']

export const SECRETS_FOLDER = '/run/secrets'

export type WorkerHost = {
  docker: Docker
  /** The image of the host's node. */
  base: string
  /** The engine's socket, as a path of the host. */
  socket: string
}

export const inspectWorkerHost = async ({ docker, id }: HostClient): Promise<WorkerHost> => {
  const { Image, Mounts } = await docker.inspectContainer(id)
  const socket = toHostPath(Mounts, DEFAULT_DOCKER_SOCKET) ?? DEFAULT_DOCKER_SOCKET
  return { docker, base: Image, socket }
}
