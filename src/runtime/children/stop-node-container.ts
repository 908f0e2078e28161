import type { Docker } from '../../drivers/docker/client.ts'
import { ignoreNotFound } from '../remove-container.ts'

/** Inside a node: the milliseconds from the stop signal until its container is killed. */
export const STOP_TIMEOUT_FILE = '/run/serfnode/given-ms'

/** An exec on a busy engine can be slow. Without it the node uses its configured timeout. */
const EXEC_TIMEOUT_MS = 5_000

/**
 * Stops the node `id`, which first stops its children and leaves the cluster. The timeout is
 * written into the node, because from inside it can see only the timeout that it was created with.
 */
export const stopNodeContainer = async (
  docker: Pick<Docker, 'exec' | 'stopContainer'>,
  id: string,
  timeoutS: number,
): Promise<void> => {
  if (timeoutS > 0) {
    const cmd = ['sh', '-c', 'echo "$1" > "$0"', STOP_TIMEOUT_FILE, String(timeoutS * 1000)]
    await docker.exec(id, { cmd, timeoutMs: EXEC_TIMEOUT_MS }).catch(() => {
      // The node is not running, or will use its configured timeout.
    })
  }
  await ignoreNotFound(docker.stopContainer(id, { timeoutS }))
}
