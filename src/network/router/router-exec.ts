import type { Docker } from '../../drivers/docker/client.ts'
import { NetworkError } from '../errors.ts'

type RouterCall = { command: readonly string[]; stdin?: string | undefined; signal: AbortSignal }

/** Runs a command in the router's container and returns its output. Rejects if it fails. */
export const execInRouter = async (
  docker: Pick<Docker, 'exec'>,
  name: string,
  { command, stdin, signal }: RouterCall,
): Promise<string> => {
  const call = { cmd: [...command], signal, ...(stdin !== undefined && { stdin }) }
  const { exitCode, stdout, stderr } = await docker.exec(name, call)
  if (exitCode === 0) return stdout
  const [reason] = (stderr.trim() || stdout.trim() || `exit code ${exitCode}`).split('\n')
  throw new NetworkError('router', `run ${command[0]} in ${name}: ${reason}`, { retryable: true })
}
