import { createHostClient } from '../../connect/api/host-client.ts'
import { readNodeFile } from '../../connect/nodes/nodes.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { removeHelpers } from '../../runtime/children/remove-node.ts'
import { stopNodeContainer } from '../../runtime/children/stop-node-container.ts'
import { REPLICA_NETWORK } from '../../runtime/replicas/replica-container.ts'
import { parseStatus } from '../../views/node-status.ts'

const GRACE_S = 10
/** Stops the proxy, and waits up to 2 s for it to exit. */
const STOP_PROXY = ['s6-svc', '-wD', '-T', '2000', '-d', '/run/service/forward']

/**
 * Replaces the node `before` with `next`. The old node keeps running until the new one is up, and
 * then hands over the address of the services, so new connections only wait for a moment.
 */
export const replaceHostNode = async (
  docker: Docker,
  { before, next, name }: { before: ContainerInspect; next: string; name: string },
  signal: AbortSignal,
): Promise<void> => {
  const oldStatus = parseStatus(await readNodeFile(docker, before.Id, 'status.json'))
  // The new node needs the ports that the old one has published for other hosts.
  if (oldStatus?.reach === 'hosts') {
    await stopNodeContainer(docker, before.Id, GRACE_S)
    await removeHelpers(docker, before.Id)
  }
  await docker.startContainer(next)
  await createHostClient(docker, next, signal).services()
  // Close the connections through the old proxy, so that clients notice at once.
  await docker.exec(before.Id, { cmd: STOP_PROXY }).catch(() => {
    // The old node is not running.
  })
  await docker.disconnectNetwork(REPLICA_NETWORK, before.Id).catch((error: unknown) => {
    // The old node was not connected.
    if (!isDockerError(error)) throw error
  })
  await stopNodeContainer(docker, before.Id, GRACE_S)
  await docker.removeContainer(before.Id, { force: true, volumes: true })
  await docker.renameContainer(next, name)
}
