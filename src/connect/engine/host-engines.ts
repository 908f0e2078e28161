import type { Duplex } from 'node:stream'
import { UNREACHABLE } from '../../cluster/catalog/display-state.ts'
import { connectDocker, type Docker } from '../../drivers/docker/client.ts'
import type { CredentialStore } from '../../drivers/docker/credentials.ts'
import { createAsyncHttpAgent } from '../../drivers/docker/endpoint/agent.ts'
import { execSocket } from '../../drivers/docker/exec-socket.ts'
import type { HostView } from '../../views/placement-view.ts'
import type { HostClient } from '../api/host-client.ts'
import { REMOTE_TIMEOUT_MS } from './connect.ts'

const DIAL_PATH = '/usr/lib/serfnode/dial'

/** Whether the host's engine can be asked. */
export const isHostReachable = ({ state }: HostView): boolean =>
  state !== 'gone' && state !== 'missing' && state !== 'degraded'

/** What to say of a host that is not reachable, after its name. */
export const describeUnreachable = ({ state, left }: HostView): string =>
  left ? 'has left' : `is ${state === 'degraded' ? state : UNREACHABLE}`

type LocalHostNode = Pick<HostClient, 'docker' | 'id' | 'signal'>
/** `logins` lets the engine pull with the user's credentials. */
export type HostEngineOptions = { logins?: CredentialStore }
type TargetHost = Pick<HostView, 'id' | 'name'>

const dial = async ({ docker, id, signal }: LocalHostNode, target: TargetHost): Promise<Duplex> => {
  const socket = await execSocket(
    docker,
    id,
    { cmd: [DIAL_PATH, target.id], signal },
    () => `the host ${target.name} does not answer`,
  )
  // node:http expects these socket methods on a connection.
  const noop = () => socket
  return Object.assign(socket, {
    setTimeout: noop,
    setKeepAlive: noop,
    setNoDelay: noop,
    ref: noop,
    unref: noop,
  })
}

/**
 * Connects to another host's Docker engine through this host's node. Each connection is an exec in
 * that node.
 */
export const connectHostEngine = (
  host: LocalHostNode,
  target: TargetHost,
  { logins }: HostEngineOptions = {},
): Docker => {
  const agent = createAsyncHttpAgent(() => dial(host, target), { keepAlive: true })
  return connectDocker({
    endpoint: { at: target.name, target: { agent } },
    timeoutMs: REMOTE_TIMEOUT_MS,
    ...(logins && { logins }),
  })
}

/** The engines of all other reachable hosts. */
export const connectOtherEngines = async (host: HostClient | undefined): Promise<Docker[]> => {
  if (!host) return []
  const { self, hosts } = await host.hosts()
  return hosts
    .filter((other) => other.id !== self && isHostReachable(other))
    .map((other) => connectHostEngine(host, other))
}
