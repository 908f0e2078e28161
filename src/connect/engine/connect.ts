import { join } from 'node:path'
import { connectDocker, type Docker } from '../../drivers/docker/client.ts'
import { type CredentialStore, createCredentialStore } from '../../drivers/docker/credentials.ts'
import type { EngineAddress } from '../../drivers/docker/endpoint/address.ts'
import { openEndpoint } from '../../drivers/docker/endpoint/open.ts'
import { getConfigFolders, resolveEngine } from '../../drivers/docker/endpoint/resolve.ts'
import type { SshOptions } from '../../drivers/docker/endpoint/ssh-args.ts'
import type { ConnectContext } from '../context.ts'
import { defaultSocketPath } from './default-socket.ts'

/** Each call to a remote engine starts a process on a host that may be busy. */
export const REMOTE_TIMEOUT_MS = 15_000

/** An open engine; the caller has to close it. */
export type ConnectedEngine = { docker: Docker; close(): Promise<void> }

/** The address of the engine that the flags, the environment or the current context select. */
export const resolveEngineAddress = async ({
  engine,
  env,
}: Pick<ConnectContext, 'engine' | 'env'>): Promise<EngineAddress> =>
  engine.cluster?.address() ??
  (await resolveEngine(engine, env, () => defaultSocketPath(env))).address

/** The credentials from `docker login` on this machine, even if the engine is remote. */
export const localRegistryLogins = (env: NodeJS.ProcessEnv): CredentialStore =>
  createCredentialStore([join(getConfigFolders(env).config, 'config.json')])

/** Connects to the engine at `address`; for ssh this logs in. */
export const openEngine = async (
  address: EngineAddress,
  options: SshOptions & { logins: CredentialStore },
): Promise<ConnectedEngine> => {
  const endpoint = await openEndpoint(address, options)
  const isLocalRoot = process.getuid?.() === 0
  const locality = address.type === 'unix' ? { isLocalRoot } : { timeoutMs: REMOTE_TIMEOUT_MS }
  return {
    docker: connectDocker({ endpoint, logins: options.logins, ...locality }),
    close: async () => endpoint.close?.(),
  }
}
