import type { Duplex } from 'node:stream'
import { connectDocker, type Docker } from '../../docker/client.ts'
import { lateAgentOf } from '../../docker/endpoint/agent.ts'
import { execSocket } from '../../docker/exec-socket.ts'
import type { ShownHost } from '../../placement/shown-hosts.ts'
import { FAR_MS } from '../open-engine.ts'
import type { Host } from './call-host.ts'

const DIAL = '/usr/lib/serfnode/dial'

export const isUp = ({ state }: ShownHost): boolean => state !== 'gone' && state !== 'missing'

type From = Pick<Host, 'docker' | 'id' | 'signal'>
type To = Pick<ShownHost, 'id' | 'name'>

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
export const engineOf = (host: From, to: To): Docker => {
  const agent = lateAgentOf(() => dial(host, to), { keepAlive: true })
  return connectDocker({ endpoint: { at: to.name, opening: { agent } }, timeoutMs: FAR_MS })
}

/** The engines of all other hosts that are up. */
export const otherEngines = async (host: Host | undefined): Promise<Docker[]> => {
  if (!host) return []
  const { self, hosts } = await host.hosts()
  return hosts.filter((one) => one.id !== self && isUp(one)).map((one) => engineOf(host, one))
}
