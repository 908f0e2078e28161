// `serfnode context add`: connects this machine to a cluster through one of its hosts.
import { createHostClient } from '../../connect/api/host-client.ts'
import { describeLoginError, findLoginError } from '../../connect/clusters/check-logins.ts'
import { findRecordedLogin } from '../../connect/clusters/cluster-labels.ts'
import type { RememberedCluster, RememberedHost } from '../../connect/clusters/cluster-store.ts'
import { createSshOpener, hasUnknownKey } from '../../connect/clusters/host-login.ts'
import { probeHost } from '../../connect/clusters/probe-host.ts'
import { type SshLoginOptions, withSshEngine } from '../../connect/engine/ssh-engine.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { findClusterIdentity } from '../../spec/compose/cluster-name.ts'
import type { OperationContext } from '../context.ts'
import { recordHostLogin } from './host-logins.ts'
import { assertClusterName, nameCluster } from './name-cluster.ts'
import { offerSelection } from './offer-selection.ts'
import { assertNameIsFree, rememberCluster } from './remember-cluster.ts'

export type AddClusterOptions = SshLoginOptions & { name?: string }

export const addCluster = async (
  options: AddClusterOptions,
  context: OperationContext,
): Promise<void> => {
  if (options.name !== undefined) assertClusterName(options.name)
  const { name, hosts } = await withSshEngine(options, context, ({ docker }) =>
    adoptCluster(docker, options, context),
  )
  const names = hosts.map((host) => host.name).sort()
  context.err.line(`remembered the cluster ${name}: ${names.join(', ')}`)
  await confirmLogins(hosts.slice(1), options, context)
  await offerSelection(name, context)
}

/** Remembers the cluster of this engine, after naming it if it has no name. */
export const adoptCluster = async (
  docker: Docker,
  { name: wanted, ...login }: AddClusterOptions,
  context: OperationContext,
): Promise<RememberedCluster> => {
  const { nodeId, roster } = await probeHost(docker, context.signal).catch((cause: unknown) => {
    throw new CommandError('failed', `ask ${login.ip} about its cluster`, {
      cause,
      hint: 'give the address of another host; to make a new cluster: serfnode host add --new NAME ADDRESS',
    })
  })
  const identity = findClusterIdentity(roster.hosts)
  const name = wanted ?? identity?.name
  if (name === undefined) {
    throw new CommandError('usage', `the cluster of ${login.ip} has no name yet`, {
      hint: 'to name it for all its users, repeat the command with: --name NAME',
    })
  }
  await assertNameIsFree(identity ?? { name }, context.env)
  const client = createHostClient(docker, nodeId, context.signal)
  await nameCluster(client, name)
  const typed = { ...login, hostId: roster.self }
  if (!roster.hosts.some((host) => host.id === roster.self && findRecordedLogin(host)))
    await recordHostLogin(client, typed)
  return rememberCluster(client, [typed], context)
}

/** On a terminal, ssh itself asks about each unknown host key. */
const confirmLogins = async (
  hosts: readonly RememberedHost[],
  { acceptNew = false }: AddClusterOptions,
  { env, err, stdin, signal }: OperationContext,
): Promise<void> => {
  if (hosts.length === 0) return
  const [open, progress] = [createSshOpener(env), createProgress(err)]
  progress.update('trying the logins of the other hosts')
  const errors = await Promise.all(
    hosts.map((host) => findLoginError(host, open, { quiet: true, acceptNew, signal })),
  ).finally(progress.done)
  for (const [index, host] of hosts.entries()) {
    const mayAsk = stdin.isTTY && hasUnknownKey(errors[index])
    const error = mayAsk ? await findLoginError(host, open, { signal }) : errors[index]
    signal.throwIfAborted()
    if (error) warn(err, describeLoginError(host, error))
  }
}
