import type { Docker } from '../../drivers/docker/client.ts'
import { ignoreNotFound } from '../remove-container.ts'

/** In a node: the ms from the order to stop until its container is killed. */
export const STOP_TIMEOUT_FILE = '/run/serfnode/given-ms'

/** The exec of a busy engine may take a while; without it the node counts on its own time. */
const TELL_MS = 5_000

/**
 * Stops the node `id`, which first stops its children and leaves the cluster. The time for that is written
 * into the node, because the engine shows it only the time that was set at its start.
 */
export const stopNodeContainer = async (
  docker: Pick<Docker, 'exec' | 'stopContainer'>,
  id: string,
  timeoutS: number,
): Promise<void> => {
  if (timeoutS > 0) {
    const cmd = ['sh', '-c', 'echo "$1" > "$0"', STOP_TIMEOUT_FILE, String(timeoutS * 1000)]
    await docker.exec(id, { cmd, timeoutMs: TELL_MS }).catch(() => {
      // It does not run, or will count on its own time.
    })
  }
  await ignoreNotFound(docker.stopContainer(id, { timeoutS }))
}
