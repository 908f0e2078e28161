import { setMaxListeners } from 'node:events'
import { type Agent, request } from 'node:http'
import { addAbortSignal, type Duplex } from 'node:stream'
import { UNREACHABLE } from '../../cluster/catalog/display-state.ts'
import { connectDocker, type Docker } from '../../drivers/docker/client.ts'
import type { CredentialStore } from '../../drivers/docker/credentials.ts'
import { createAsyncHttpAgent } from '../../drivers/docker/endpoint/agent.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import type { HostView } from '../../views/placement-view.ts'
import type { HostClient } from '../api/host-client.ts'
import { connectControlSocket } from '../bridge/bridge.ts'
import { REMOTE_TIMEOUT_MS } from './connect.ts'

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

const openTunnel = ({ docker, id, signal }: LocalHostNode, target: TargetHost): Promise<Duplex> =>
  new Promise((resolve, reject) => {
    signal.throwIfAborted()
    // Each open tunnel listens, and Node.js would warn of a leak from the eleventh on.
    setMaxListeners(0, signal)
    const socket = addAbortSignal(signal, connectControlSocket(docker, id))
    // The deadline of an engine call cannot end a request that has no connection yet.
    const timer = setTimeout(() => socket.destroy(), REMOTE_TIMEOUT_MS)
    request({ createConnection: () => socket, method: 'CONNECT', path: target.id })
      .on('connect', () => resolve(socket))
      // The node refuses a tunnel by closing the connection.
      .on('error', (error) =>
        reject(
          error instanceof SerfnodeError
            ? error
            : new Error(`the host ${target.name} does not answer`),
        ),
      )
      .on('close', () => clearTimeout(timer))
      .end()
  })

/** Connects to another host's Docker engine through this host's node. */
export const connectHostEngine = (
  host: LocalHostNode,
  target: TargetHost,
  options: HostEngineOptions = {},
): Docker =>
  connectTunneledEngine(
    target.name,
    createAsyncHttpAgent(() => openTunnel(host, target), { keepAlive: true }),
    options,
  )

/** The engine of the host `name`, to which `agent` opens tunnels. */
export const connectTunneledEngine = (
  name: string,
  agent: Agent,
  { logins }: HostEngineOptions = {},
): Docker =>
  connectDocker({
    endpoint: { at: name, target: { agent } },
    timeoutMs: REMOTE_TIMEOUT_MS,
    ...(logins && { logins }),
  })

/** The engines of all other reachable hosts. */
export const connectOtherEngines = async (host: HostClient | undefined): Promise<Docker[]> => {
  if (!host) return []
  const { self, hosts } = await host.hosts()
  return hosts
    .filter((other) => other.id !== self && isHostReachable(other))
    .map((other) => connectHostEngine(host, other))
}
