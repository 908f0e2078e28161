// Records and finds the ssh logins of a cluster's hosts.
import type { HostClient } from '../../connect/api/host-client.ts'
import { learnHosts } from '../../connect/clusters/learn-hosts.ts'
import { readRoster } from '../../connect/clusters/read-roster.ts'
import { formatLogin, parseLogin } from '../../connect/clusters/ssh-logins.ts'
import type { ConnectContext } from '../../connect/context.ts'
import { resolveEngineAddress } from '../../connect/engine/connect.ts'
import type { SshLoginOptions } from '../../connect/engine/ssh-engine.ts'
import type { SshAddress } from '../../drivers/docker/endpoint/ssh-args.ts'
import { resolveSshAlias } from '../../drivers/docker/endpoint/ssh-config.ts'
import {
  CLUSTER_LABEL,
  findClusterIdentity,
  formatClusterLabel,
  LOGIN_LABEL,
} from '../../spec/compose/cluster-name.ts'
import { labelHost } from './name-cluster.ts'
import { findRemembered, type TypedLogin } from './remember-cluster.ts'

/**
 * Stores in the cluster how to log in to one of its hosts, and gives that host the cluster's name.
 * `client` must know the host already. An alias of ~/.ssh/config is stored as what it stands for.
 */
export const recordHostLogin = async (
  client: HostClient,
  { hostId, user, ip }: TypedLogin,
): Promise<void> => {
  const address = parseLogin(`${user}@${ip}`)
  const identity = findClusterIdentity((await client.hosts()).hosts)
  await labelHost(client, hostId, {
    ...(address && { [LOGIN_LABEL]: formatLogin(await resolveSshAlias(address)) }),
    ...(identity && { [CLUSTER_LABEL]: formatClusterLabel(identity) }),
  })
}

/**
 * The login of each host by its id, for `withSshEngine`: as typed on this machine, else as recorded,
 * else its advertised address. Another machine may be there by now, so compare the host's id.
 */
export const findHostLogins = async (
  client: HostClient,
  context: ConnectContext,
): Promise<Map<string, SshLoginOptions>> => {
  const [roster, address] = await Promise.all([readRoster(client), resolveEngineAddress(context)])
  const remembered = await findRemembered(findClusterIdentity(roster.hosts), context.env)
  const own = address.type === 'ssh' ? [formatLogin(address)] : []
  const known = remembered ?? {
    hosts: own.map((login) => ({ id: roster.self, name: '', login, isTyped: true })),
  }
  const logins = new Map<string, SshLoginOptions>()
  for (const { id, login, key } of learnHosts(known, roster)) {
    const parsed = parseLogin(login)
    if (parsed) logins.set(id, await toLoginOptions(parsed, key))
  }
  return logins
}

export const toLoginOptions = async (
  address: SshAddress,
  key: string | undefined,
): Promise<SshLoginOptions> => {
  const { user = (await resolveSshAlias(address)).user ?? 'root', ...machine } = address
  return { ip: formatLogin(machine), user, ...(key && { key }) }
}
