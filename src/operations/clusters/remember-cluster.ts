import { resolve } from 'node:path'
import type { HostClient } from '../../connect/api/host-client.ts'
import { findRecordedLogin } from '../../connect/clusters/cluster-labels.ts'
import {
  type RememberedCluster,
  type RememberedHost,
  readCluster,
  saveCluster,
} from '../../connect/clusters/cluster-store.ts'
import { type HostRoster, learnHosts } from '../../connect/clusters/learn-hosts.ts'
import { readRoster } from '../../connect/clusters/read-roster.ts'
import { formatLogin, parseLogin } from '../../connect/clusters/ssh-logins.ts'
import type { SshLoginOptions } from '../../connect/engine/ssh-engine.ts'
import { listEngines } from '../../drivers/docker/endpoint/resolve.ts'
import { CommandError } from '../../lib/command-error.ts'
import { type ClusterIdentity, findClusterIdentity } from '../../spec/compose/cluster-name.ts'
import type { OperationContext } from '../context.ts'
import { assertClusterName } from './name-cluster.ts'

/** How the user has just logged in to a host. */
export type TypedLogin = SshLoginOptions & { hostId: string }

type RememberContext = Pick<OperationContext, 'env' | 'cwd'>

/** Undefined if the file is missing or damaged, so that the caller overwrites it. */
const readIntact = (name: string, env: NodeJS.ProcessEnv) =>
  readCluster(name, env).catch(() => undefined)

/** What this machine remembers of that very cluster, and not of another with its name. */
export const findRemembered = async (
  identity: ClusterIdentity | undefined,
  env: NodeJS.ProcessEnv,
): Promise<RememberedCluster | undefined> => {
  const cluster = identity && (await readIntact(identity.name, env))
  return cluster?.id === identity?.id ? cluster : undefined
}

/** Throws unless this machine can remember the cluster. A cluster that has no name yet has no `id`. */
export const assertNameIsFree = async (
  { name, id }: { name: string; id?: string | undefined },
  env: NodeJS.ProcessEnv,
): Promise<void> => {
  assertClusterName(name)
  const otherName = id === undefined ? 'choose another name, or ' : ''
  if ((await listEngines(env)).found.some((engine) => engine.name === name)) {
    throw new CommandError('exists', `${name} is the name of a Docker context on this machine`, {
      hint: `${otherName}remove that context: docker context rm ${name}`,
    })
  }
  const known = await readIntact(name, env)
  if (!known || known.id === id) return
  throw new CommandError('exists', `this machine remembers another cluster called ${name}`, {
    hint: `${otherName}forget that one: serfnode context rm ${name}`,
  })
}

/** Saves the named cluster of `client` on this machine. Call `recordHostLogin` for `typed` first. */
export const rememberCluster = async (
  client: HostClient,
  typed: readonly TypedLogin[],
  { env, cwd }: RememberContext,
): Promise<RememberedCluster> => {
  const roster = await readRoster(client)
  const identity = findClusterIdentity(roster.hosts)
  if (!identity) throw new CommandError('failed', 'remember the cluster: it has no name')
  await assertNameIsFree(identity, env)
  const before = await findRemembered(identity, env)
  const own = typed.map((login) => toTypedHost(login, roster, cwd))
  const hosts = [...own, ...(before?.hosts ?? [])]
  // The login of a new host is its record, and says nothing about this machine's account on the others.
  const isRetyped = own.some(({ id }) => before?.hosts.some((host) => host.id === id))
  const user = own.map(findOwnUser).find(Boolean) ?? (isRetyped ? undefined : before?.user)
  const known = { hosts, ...(user && { user }) }
  const cluster = { ...identity, ...known, hosts: learnHosts(known, roster) }
  await saveCluster(cluster, env)
  return cluster
}

/** For a command that has added or removed hosts. Does nothing unless this machine remembers the cluster. */
export const refreshCluster = async (
  client: HostClient,
  typed: readonly TypedLogin[],
  context: RememberContext,
): Promise<void> => {
  const identity = findClusterIdentity((await client.hosts()).hosts)
  if (!(await findRemembered(identity, context.env))) return
  // The command has done its work, and the next one learns the hosts too.
  await rememberCluster(client, typed, context).catch(() => {})
}

const toTypedHost = (
  { hostId, user, ip, key }: TypedLogin,
  { hosts }: HostRoster,
  cwd: string,
): RememberedHost => {
  const login = `${user}@${ip}`
  if (!parseLogin(login)) throw new CommandError('usage', `cannot remember the login ${login}`)
  const host = hosts.find(({ id }) => id === hostId)
  const record = host && findRecordedLogin(host)
  return {
    id: hostId,
    name: host?.name ?? ip,
    login,
    isTyped: true,
    ...(record && { recorded: formatLogin(record) }),
    ...(key && { key: resolve(cwd, key) }),
  }
}

/** A colleague with an account of their own on one host has it on the others too. */
const findOwnUser = ({ login, recorded }: RememberedHost): string | undefined => {
  const user = parseLogin(login)?.user
  return recorded !== undefined && parseLogin(recorded)?.user !== user ? user : undefined
}
