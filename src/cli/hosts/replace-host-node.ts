import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { removeHelpers } from '../../runtime/children/remove-node.ts'
import { stopNodeContainer } from '../../runtime/children/stop-node-container.ts'
import { REPLICA_NETWORK } from '../../runtime/replicas/replica-container.ts'
import { readNodeFile } from '../engine/nodes.ts'
import { parseStatus } from '../node-status.ts'
import { createHostClient } from './host-client.ts'

const GRACE_S = 10
/** Resolves when it has ended, after 2 s at most. */
const END_CONNECTIONS = ['s6-svc', '-wD', '-T', '2000', '-d', '/run/service/forward']

/**
 * Puts the node `next` in the place of the one before it. That one goes on until the new one is up, and then hands
 * over the address at which services are reached: new connections wait for a moment.
 */
export const replaceHostNode = async (
  docker: Docker,
  { before, next, name }: { before: ContainerInspect; next: string; name: string },
  signal: AbortSignal,
): Promise<void> => {
  const old = parseStatus(await readNodeFile(docker, before.Id, 'status.json'))
  // The new one needs the ports at which other hosts reach the old one.
  if (old?.reach === 'hosts') {
    await stopNodeContainer(docker, before.Id, GRACE_S)
    await removeHelpers(docker, before.Id)
  }
  await docker.startContainer(next)
  await createHostClient(docker, next, signal).services()
  // Whoever has a connection through it learns at once that it has ended.
  await docker.exec(before.Id, { cmd: END_CONNECTIONS }).catch(() => {
    // It does not run.
  })
  await docker.disconnectNetwork(REPLICA_NETWORK, before.Id).catch((error: unknown) => {
    // It was not there.
    if (!isDockerError(error)) throw error
  })
  await stopNodeContainer(docker, before.Id, GRACE_S)
  await docker.removeContainer(before.Id, { force: true, volumes: true })
  await docker.renameContainer(next, name)
}
