import { execFile } from 'node:child_process'
import { configArgs, type SshAddress } from './ssh-args.ts'

const TIMEOUT_MS = 5_000
const DEFAULT_PORT = 22

/** The host, user and port that ssh's configuration makes of `address`. It connects to nothing. */
export const resolveSshAlias = async (address: SshAddress): Promise<SshAddress> => {
  const config = await new Promise<string>((resolve) => {
    // If ssh fails, the address stays as it is, and the login reports why.
    execFile('ssh', configArgs(address), { timeout: TIMEOUT_MS }, (_, stdout) => resolve(stdout))
  })
  const read = (name: string) => new RegExp(`^${name} (\\S+)$`, 'm').exec(config)?.[1]
  const [host, user, port] = [read('hostname'), read('user'), Number(read('port'))]
  if (!host || !user || !port) return address
  return { type: 'ssh', host, user, ...(port !== DEFAULT_PORT && { port }) }
}
