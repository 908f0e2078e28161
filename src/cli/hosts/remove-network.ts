import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { LABEL } from '../../runtime/labels.ts'
import { REPLICA_NETWORK } from '../../runtime/replicas/replica-container.ts'
import type { CommandContext } from '../command.ts'
import { printable } from '../output/printable.ts'
import { warn } from '../output/screen.ts'

const REMOVE_COMMAND = `docker network rm ${REPLICA_NETWORK}`

/**
 * Removes the network of a host's services, if Serfnode created it. Warns if the engine refuses.
 */
export const removeNetwork = async (
  docker: Pick<Docker, 'listNetworks' | 'inspectNetwork' | 'removeNetwork'>,
  err: Pick<CommandContext['err'], 'line' | 'paint'>,
): Promise<void> => {
  const [network] = await docker.listNetworks({ names: [REPLICA_NETWORK] })
  if (network?.Labels[LABEL.helper] === undefined) return
  try {
    await docker.removeNetwork(network.Id)
  } catch (error) {
    if (!isDockerError(error)) throw error
    if (error.code === 'not-found') return
    const inspected = await docker.inspectNetwork(network.Id).catch(() => undefined)
    const users = inspected && Object.values(inspected.Containers).map(({ Name }) => Name)
    warn(
      err,
      printable(
        `the Docker network ${REPLICA_NETWORK} stays: ${explainRefusal(error.message, users)}`,
      ),
    )
  }
}

const explainRefusal = (refusal: string, users: string[] | undefined): string => {
  if (users?.length)
    return `it is used by ${users.join(', ')}; to remove it later: ${REMOVE_COMMAND}`
  // Docker 20.10 can miscount the containers of a network, and recounts them only when it starts.
  if (users && refusal.includes('active endpoints')) {
    return `it is empty, but the engine still counts a container in it; after the next restart of Docker, run: ${REMOVE_COMMAND}`
  }
  return `${refusal}; to try again: ${REMOVE_COMMAND}`
}
