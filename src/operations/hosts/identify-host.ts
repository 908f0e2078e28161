import { createHostClient } from '../../connect/api/host-client.ts'
import { findHostNode, findNodeOutage } from '../../connect/nodes/find-host.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { readEngineHostId } from '../../runtime/replicas/host-network.ts'

/** The id of the host on an engine, even if its node does not run. Undefined if nothing tells it. */
export const identifyHost = async (
  docker: Docker,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const node = await findHostNode(docker)
  if (node && !findNodeOutage(node))
    return (await createHostClient(docker, node.Id, signal).hosts()).self
  return readEngineHostId(docker).catch((error: unknown) =>
    isDockerError(error, 'not-found') ? undefined : Promise.reject(error),
  )
}
