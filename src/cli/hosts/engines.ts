import type { Duplex } from 'node:stream'
import { connectDocker, type Docker } from '../../drivers/docker/client.ts'
import { createAsyncHttpAgent } from '../../drivers/docker/endpoint/agent.ts'
import { execSocket } from '../../drivers/docker/exec-socket.ts'
import type { HostView } from '../../scheduler/placement-view.ts'
import { REMOTE_TIMEOUT_MS } from '../engine/connect.ts'
import type { HostClient } from './host-client.ts'

const DIAL = '/usr/lib/serfnode/dial'

export const isHostReachable = ({ state }: HostView): boolean =>
  state !== 'gone' && state !== 'missing'

type From = Pick<HostClient, 'docker' | 'id' | 'signal'>
type To = Pick<HostView, 'id' | 'name'>

const dial = async ({ docker, id, signal }: From, to: To): Promise<Duplex> => {
  const socket = await execSocket(
    docker,
    id,
    { cmd: [DIAL, to.id], signal },
    () => `the host ${to.name} does not answer`,
  )
  // What node:http asks of a connection besides.
  const same = () => socket
  return Object.assign(socket, {
    setTimeout: same,
    setKeepAlive: same,
    setNoDelay: same,
    ref: same,
    unref: same,
  })
}

/** The Docker engine of another host, through the node of this one. Each connection is a program in that node. */
export const connectHostEngine = (host: From, to: To): Docker => {
  const agent = createAsyncHttpAgent(() => dial(host, to), { keepAlive: true })
  return connectDocker({
    endpoint: { at: to.name, opening: { agent } },
    timeoutMs: REMOTE_TIMEOUT_MS,
  })
}

/** The engines of all other hosts that are up. */
export const connectOtherEngines = async (host: HostClient | undefined): Promise<Docker[]> => {
  if (!host) return []
  const { self, hosts } = await host.hosts()
  return hosts
    .filter((one) => one.id !== self && isHostReachable(one))
    .map((one) => connectHostEngine(host, one))
}
