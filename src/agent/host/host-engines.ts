import { once } from 'node:events'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { connectDocker } from '../../drivers/docker/client.ts'
import { createAsyncHttpAgent } from '../../drivers/docker/endpoint/agent.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { isDegraded } from '../../scheduler/health/host-health.ts'
import { hostName } from '../../scheduler/state.ts'
import { type ClusterView, isWorking } from '../../scheduler/view.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'

const REMOTE_TIMEOUT_MS = 20_000

type HostEnginesOptions = {
  socketPath: string
  catalog: Catalog
  channel: Pick<PeerChannel, 'tunnel'>
  signal: AbortSignal
}

/** Connects to the Docker engine of any host, for image transfers and commands on remote replicas. */
export const createHostEngines = ({ socketPath, catalog, channel, signal }: HostEnginesOptions) => {
  const open = async ({ self, state }: ClusterView, hostId: string): Promise<Duplex> => {
    if (hostId === self) {
      const socket = connect(socketPath)
      await once(socket, 'connect')
      return socket
    }
    const memberId = state.hosts.get(hostId)?.member
    const member = catalog.snapshot().members.find(({ id }) => id === memberId)
    if (member?.status !== 'alive') {
      throw new SchedulerError('conflict', `${hostName(state, hostId)} is not up`)
    }
    if (isDegraded(state, hostId)) {
      const name = hostName(state, hostId)
      throw new SchedulerError('conflict', `the Docker engine of ${name} does not answer`)
    }
    return channel.tunnel(member, { path: hostId, timeoutMs: REMOTE_TIMEOUT_MS, signal })
  }
  return {
    open,
    /** A client for the engine of each other host that works. */
    remoteEngines: (view: ClusterView) =>
      [...view.state.hosts]
        .filter(([id]) => id !== view.self && isWorking(view, id))
        .map(([id, { name }]) => {
          const endpoint = {
            at: name,
            target: { agent: createAsyncHttpAgent(() => open(view, id)) },
          }
          return { id, name, docker: connectDocker({ endpoint, timeoutMs: REMOTE_TIMEOUT_MS }) }
        }),
  }
}
