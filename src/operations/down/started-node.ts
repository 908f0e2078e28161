import type { HostClient } from '../../connect/api/host-client.ts'
import { hasApiCode } from '../../connect/api/node-error.ts'
import { assertNoOutage } from '../../connect/nodes/find-host.ts'
import type { ContainerInspect } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { pollUntil } from '../../lib/time.ts'
import { DEFAULT_GRACE_S } from '../../runtime/remove-container.ts'

const STOP = { timeoutMs: DEFAULT_GRACE_S * 1000, intervalMs: 100 }

/**
 * Reads from a host's node, after starting it if necessary. The engine completes a stop whose command
 * was killed, and shows the node as running until then, so `read` may be called twice.
 */
export const withStartedNode = async <T>(
  node: ContainerInspect,
  { docker, signal }: Pick<HostClient, 'docker' | 'signal'>,
  read: () => Promise<T>,
): Promise<T> => {
  const hasStopped = async () => !(await docker.inspectContainer(node.Id)).State.Running
  if (node.State.Running) {
    assertNoOutage(node)
    try {
      return await read()
    } catch (error) {
      if (!isCutOff(error) || !(await pollUntil(hasStopped, { ...STOP, signal }))) throw error
    }
  }
  await docker.startContainer(node.Id)
  return read()
}

/** The exec has ended with its container, failed to start in it, or was refused. */
const isCutOff = (error: unknown): boolean =>
  hasApiCode(error, 'lost') || hasApiCode(error, 'malformed') || isDockerError(error, 'conflict')
