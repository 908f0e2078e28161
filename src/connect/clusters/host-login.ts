import { connectDocker, type Docker } from '../../drivers/docker/client.ts'
import { connectSshHost, EARLY_SESSIONS } from '../../drivers/docker/endpoint/ssh.ts'
import type { SshAddress, SshOptions } from '../../drivers/docker/endpoint/ssh-args.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import { localRegistryLogins, REMOTE_TIMEOUT_MS } from '../engine/connect.ts'
import type { RememberedHost } from './cluster-store.ts'
import { parseLogin } from './ssh-logins.ts'

/** ssh gives up after four of these without an answer. */
const ALIVE_INTERVAL_S = 3

/** An open ssh login to a host of a cluster. */
export type HostLogin = {
  address: SshAddress
  docker: Docker
  /** Aborts when the connection has ended. */
  lost: AbortSignal
  close(): Promise<void>
}

export type OpenHostLogin = (host: RememberedHost, options: SshOptions) => Promise<HostLogin>

export const createSshOpener =
  (env: NodeJS.ProcessEnv): OpenHostLogin =>
  async ({ login, key }, options) => {
    const address = parseLogin(login)
    if (!address) throw new CommandError('configuration', `${login}: expected [USER@]HOST[:PORT]`)
    const { endpoint, watch, close } = await connectSshHost(
      address,
      { ...options, ...(key && { key }), aliveIntervalS: ALIVE_INTERVAL_S },
      EARLY_SESSIONS,
    )
    const logins = localRegistryLogins(env)
    const docker = connectDocker({ endpoint, logins, timeoutMs: REMOTE_TIMEOUT_MS })
    return { address, docker, lost: watch(), close }
  }

export const hasUnknownKey = (error: unknown): boolean =>
  isDockerError(error) && error.facts['hostKey'] === 'unknown'

export const hasChangedKey = (error: unknown): boolean =>
  isDockerError(error) && error.facts['hostKey'] === 'changed'

/** Whether ssh might get further by asking for a password, a passphrase, or trust in a new host. */
export const needsPrompt = (error: unknown): boolean =>
  isDockerError(error, 'denied') && !hasChangedKey(error)

export const needsPassword = (error: unknown): boolean =>
  needsPrompt(error) && !hasUnknownKey(error)
