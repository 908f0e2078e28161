import { isDeepStrictEqual } from 'node:util'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { deadlineSignal } from '../../lib/time.ts'
import type { ConnectContext } from '../context.ts'
import { describeLoginError, findLoginError } from './check-logins.ts'
import { type RememberedCluster, saveCluster } from './cluster-store.ts'
import { needsPassword, type OpenHostLogin } from './host-login.ts'
import { learnHosts } from './learn-hosts.ts'
import { mayBeBehind } from './probe-host.ts'
import type { ReachedHost } from './reach-cluster.ts'

const NEW_HOST_TIMEOUT_MS = 4_000

/** Remembers which host has answered and which hosts it knows, and tries the logins that are new. */
export const updateMemory = async (
  cluster: RememberedCluster,
  { host, roster, failures }: ReachedHost,
  open: OpenHostLogin,
  { env, err, signal }: Pick<ConnectContext, 'env' | 'err' | 'signal'>,
): Promise<void> => {
  for (const [{ name }, error] of failures)
    if (!needsPassword(error)) warn(err, `${name} is passed over: ${describeError(error)}`)
  const hosts = mayBeBehind(roster)
    ? [host, ...cluster.hosts.filter((other) => other !== host)]
    : learnHosts(cluster, roster)
  if (hosts.length === 0 || isDeepStrictEqual(hosts, cluster.hosts)) return
  const added = hosts.filter(
    ({ id, login }) => !cluster.hosts.some((known) => known.id === id && known.login === login),
  )
  const options = { quiet: true, signal: deadlineSignal(NEW_HOST_TIMEOUT_MS, signal) }
  await Promise.all(
    added.map(async (each) => {
      const error = await findLoginError(each, open, options)
      signal.throwIfAborted()
      err.line(`learned of ${each.name} in the cluster ${cluster.name}: ${each.login}`)
      if (error) warn(err, describeLoginError(each, error))
    }),
  )
  // With a read-only HOME, the next command finds out the same again.
  await saveCluster({ ...cluster, hosts }, env).catch(() => {})
}
