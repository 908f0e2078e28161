import type { Docker } from '../../drivers/docker/client.ts'
import { NetworkError } from '../errors.ts'

/** Runs a command in the router's container and returns its output. Rejects if it fails. */
export const execInRouter = async (
  docker: Pick<Docker, 'exec'>,
  name: string,
  command: readonly string[],
  signal: AbortSignal,
): Promise<string> => {
  const { exitCode, stdout, stderr } = await docker.exec(name, { cmd: [...command], signal })
  if (exitCode === 0) return stdout
  const [reason] = (stderr.trim() || stdout.trim() || `exit code ${exitCode}`).split('\n')
  throw new NetworkError('router', `run ${command[0]} in ${name}: ${reason}`, { retryable: true })
}
