import { hasCause } from '../../drivers/docker/causes.ts'
import type { Docker, DockerNetwork } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { OperationContext } from '../context.ts'

/** Resolves to whether the network is gone. Warns if the engine refuses. */
export const removeNetwork = async (
  docker: Pick<Docker, 'inspectNetwork' | 'removeNetwork'>,
  { Id, Name }: Pick<DockerNetwork, 'Id' | 'Name'>,
  err: Pick<OperationContext['err'], 'print' | 'paint'>,
): Promise<boolean> => {
  try {
    await docker.removeNetwork(Id)
    return true
  } catch (error) {
    if (!isDockerError(error)) throw error
    if (error.code === 'not-found') return true
    const inspected = await docker.inspectNetwork(Id).catch(() => undefined)
    const users = inspected && Object.values(inspected.Containers).map(({ Name }) => Name)
    const reason = explainRefusal(
      error.message,
      users,
      `on its host, run: docker network rm ${Name}`,
    )
    warn(err, `the Docker network ${Name} stays: ${reason}`)
    return false
  }
}

const explainRefusal = (refusal: string, users: string[] | undefined, step: string): string => {
  if (users?.length) return `it is used by ${users.join(', ')}; to remove it later, ${step}`
  // Docker 20.10 can miscount the containers of a network, and recounts them only when it starts.
  if (users && hasCause(refusal, 'network-in-use')) {
    return `it is empty, but the engine still counts a container in it; after the next restart of Docker ${step}`
  }
  return `${refusal}; to try again, ${step}`
}
