import type { Docker } from '../docker/client.ts'
import { isDockerError } from '../docker/errors.ts'
import { logLines } from '../docker/log-lines.ts'

const LINES = 20
const BEGIN = 'serfnode: '

/** The last error with which the agent of a node has ended, from its log. */
export const readStartupError = async (
  docker: Pick<Docker, 'logs'>,
  containerId: string,
): Promise<string | undefined> => {
  let last: string | undefined
  try {
    for await (const { text } of logLines(docker.logs(containerId, { tail: LINES }))) {
      if (text.startsWith(BEGIN)) last = text.slice(BEGIN.length)
    }
  } catch (error) {
    // Removed meanwhile, or its log cannot be read: its state is shown without a reason.
    if (!isDockerError(error)) throw error
  }
  return last
}
