import { join } from 'node:path'
import { connectDocker, type Docker } from '../../drivers/docker/client.ts'
import { type CredentialStore, createCredentialStore } from '../../drivers/docker/credentials.ts'
import type { EngineAddress } from '../../drivers/docker/endpoint/address.ts'
import { openEndpoint } from '../../drivers/docker/endpoint/open.ts'
import { getConfigFolders } from '../../drivers/docker/endpoint/resolve.ts'
import type { SshOptions } from '../../drivers/docker/endpoint/ssh-args.ts'

/** A call to another machine starts a program there, on a host that may be busy. */
export const REMOTE_TIMEOUT_MS = 15_000

/** An open engine; the caller has to close it. */
export type EngineConnection = { docker: Docker; close(): Promise<void> }

/** Those of `docker login` on this machine, wherever the engine is. */
export const localRegistryLogins = (env: NodeJS.ProcessEnv): CredentialStore =>
  createCredentialStore([join(getConfigFolders(env).config, 'config.json')])

/** Connects to the engine at `address`, which for ssh means to log in there. */
export const openEngine = async (
  address: EngineAddress,
  options: SshOptions & { logins: CredentialStore },
): Promise<EngineConnection> => {
  const endpoint = await openEndpoint(address, options)
  const far = address.type === 'unix' ? {} : { timeoutMs: REMOTE_TIMEOUT_MS }
  return {
    docker: connectDocker({ endpoint, logins: options.logins, ...far }),
    close: async () => endpoint.close?.(),
  }
}
