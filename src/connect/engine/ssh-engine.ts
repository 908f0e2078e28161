// The ssh login that `deploy` and `host add` share.

import { access, constants } from 'node:fs/promises'
import { connectDocker, type Docker } from '../../drivers/docker/client.ts'
import { parseEngineAddress } from '../../drivers/docker/endpoint/address.ts'
import { connectSshHost, type SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { ConnectContext } from '../context.ts'
import { localRegistryLogins, REMOTE_TIMEOUT_MS } from './connect.ts'

/** `ip` is HOST[:PORT]. */
export type SshLoginOptions = { ip: string; user: string; key?: string; acceptNew?: boolean }

/** Stays logged in to a machine, and connected to its Docker engine, for as long as `use` runs. */
export const withSshEngine = async <T>(
  { ip, user, key, acceptNew }: SshLoginOptions,
  { signal, env }: ConnectContext,
  use: (target: { host: SshHost; docker: Docker }) => Promise<T>,
): Promise<T> => {
  if (ip.includes('@')) {
    throw new CommandError('usage', `--ip ${ip}: expected only a host`, {
      hint: 'give the user with --user',
    })
  }
  if (key !== undefined) await assertReadable(key)
  const address = parseEngineAddress(`ssh://${encodeURIComponent(user)}@${ip}`)
  if (address.type !== 'ssh')
    throw new CommandError('usage', `--ip ${ip}: this is not a host name or address`)
  const login = { signal, ...(key && { key }), ...(acceptNew && { acceptNew }) }
  const host = await connectSshHost(address, login).catch((error: unknown) => {
    throw withHostKeyHint(error)
  })
  try {
    return await use({
      host,
      docker: connectDocker({
        endpoint: host.endpoint,
        timeoutMs: REMOTE_TIMEOUT_MS,
        logins: localRegistryLogins(env),
      }),
    })
  } finally {
    await host.close()
  }
}

/** A container keeps no known_hosts file, and has no shell in which to try ssh manually. */
const withHostKeyHint = (error: unknown): unknown => {
  if (!isDockerError(error) || error.facts['hostKey'] !== 'unknown') return error
  return new CommandError('failed', error.message, {
    hint: 'compare it with the fingerprint on that host: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub\nthen add --accept-new, or in a container mount your known hosts: -v ~/.ssh/known_hosts:/root/.ssh/known_hosts:ro',
  })
}

/** ssh would only warn about an unreadable key, and then try other keys. */
const assertReadable = async (key: string): Promise<void> => {
  await access(key, constants.R_OK).catch((cause: unknown) => {
    throw new CommandError('usage', `read the key ${key}`, {
      cause,
      hint: 'inside a container, mount the key and give its path there: -v ~/.ssh/id_ed25519:/key:ro ... --key /key',
    })
  })
}
