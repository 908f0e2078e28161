// A command's connection to a remembered cluster. Nothing is read or opened before its first use.
import { CommandError } from '../../lib/command-error.ts'
import type { ClusterSession, ConnectContext } from '../context.ts'
import { requireCluster } from './cluster-store.ts'
import { createSshOpener, type HostLogin, type OpenHostLogin } from './host-login.ts'
import { type ReachedHost, type ReachOptions, reachCluster } from './reach-cluster.ts'
import { updateMemory } from './update-memory.ts'

type SessionOptions = Pick<ReachOptions, 'mayPrompt' | 'timing'> & {
  open?: OpenHostLogin
  /** For the shell's completion, where nobody would see what was learned. */
  isSilent?: boolean
}

export type OpenClusterSession = ClusterSession & {
  reach(): Promise<ReachedHost>
  /** Aborts, with the error to show, when the connection to the host in use has ended. */
  lost: AbortSignal
  close(): Promise<void>
}

export const openClusterSession = (
  name: string,
  context: Pick<ConnectContext, 'env' | 'err' | 'signal'>,
  { open = createSshOpener(context.env), isSilent, mayPrompt, timing }: SessionOptions,
): OpenClusterSession => {
  const [closed, lost] = [new AbortController(), new AbortController()]
  const signal = AbortSignal.any([context.signal, closed.signal])
  /** By login. One that was used stays open, since a host that was only slow may still carry streams. */
  const used = new Map<string, HostLogin>()
  let firstId: string | undefined
  let closingUnused: Promise<unknown> | undefined
  let current: Promise<ReachedHost> | undefined
  let reconnecting: Promise<void> | undefined

  const keep = async ({ host, login }: ReachedHost): Promise<void> => {
    const earlier = used.get(host.login)
    if (earlier === login) return
    used.set(host.login, login)
    login.lost.addEventListener('abort', () => lost.abort(lostHostError(host.name, name)))
    await earlier?.close()
  }

  const closeIfUnused = async (opening: Promise<HostLogin>): Promise<void> => {
    const login = await opening
    if (![...used.values()].includes(login)) await login.close()
  }

  const connect = async (mayPrompt: boolean): Promise<ReachedHost> => {
    const cluster = await requireCluster(name, context.env)
    firstId ??= cluster.id
    if (cluster.id !== firstId)
      throw new CommandError(
        'conflict',
        `${name} is now the name of another cluster; start this command again`,
      )
    const opened: Promise<HostLogin>[] = []
    const reuseOrOpen: OpenHostLogin = async (host, options) => {
      const login = used.get(host.login)
      if (login && !login.lost.aborted) return login
      const opening = open(host, options)
      opened.push(opening)
      return opening
    }
    try {
      const reached = await reachCluster(cluster, { open: reuseOrOpen, mayPrompt, timing, signal })
      await keep(reached)
      if (!isSilent) await updateMemory(cluster, reached, open, { ...context, signal })
      return reached
    } finally {
      closingUnused = Promise.allSettled([closingUnused, ...opened.map(closeIfUnused)]).then(
        () => {},
      )
    }
  }

  const reach = (): Promise<ReachedHost> => (current ??= connect(mayPrompt))

  const changeHost = async (): Promise<void> => {
    const before = await reach().catch(() => undefined)
    // The command has the terminal by now.
    const next = await connect(false)
    current = Promise.resolve(next)
    if (next.host.id !== before?.host.id)
      context.err.line(`cluster ${name}, now through ${next.host.name}`)
  }

  return {
    name,
    reach,
    lost: lost.signal,
    address: async () => (await reach()).login.address,
    reconnect: () =>
      (reconnecting ??= changeHost().finally(() => {
        reconnecting = undefined
      })),
    close: async () => {
      closed.abort()
      await Promise.allSettled([current, reconnecting])
      await Promise.all([closingUnused, ...[...used.values()].map((login) => login.close())])
    },
  }
}

const lostHostError = (host: string, cluster: string): CommandError =>
  new CommandError('no-engine', `lost the connection to ${host} of the cluster ${cluster}`, {
    hint: `the command may be half done; see through another host with: serfnode -c ${cluster} ps, then repeat it`,
  })
