import { once } from 'node:events'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { connectDocker } from '../../drivers/docker/client.ts'
import { createAsyncHttpAgent } from '../../drivers/docker/endpoint/agent.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { hostName } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'

const FAR_MS = 20_000

export type HostEnginesOptions = {
  socketPath: string
  catalog: Catalog
  channel: Pick<PeerChannel, 'tunnel'>
  signal: AbortSignal
}

/** The Docker engines of all hosts: for images, and for commands about a replica elsewhere. */
export const createHostEngines = ({ socketPath, catalog, channel, signal }: HostEnginesOptions) => {
  const open = async ({ self, work }: ClusterView, host: string): Promise<Duplex> => {
    if (host === self) {
      const socket = connect(socketPath)
      await once(socket, 'connect')
      return socket
    }
    const member = catalog.snapshot().members.find(({ id }) => id === work.hosts.get(host)?.member)
    if (member?.status !== 'alive')
      throw new SchedulerError('conflict', `${hostName(work, host)} is not up`)
    return channel.tunnel(member, { path: host, answerMs: FAR_MS, signal })
  }
  return {
    open,
    others: (view: ClusterView) =>
      [...view.work.hosts]
        .filter(([id]) => id !== view.self && view.presence.get(id) === 'here')
        .map(([id, { name }]) => {
          const endpoint = {
            at: name,
            opening: { agent: createAsyncHttpAgent(() => open(view, id)) },
          }
          return { name, docker: connectDocker({ endpoint, timeoutMs: FAR_MS }) }
        }),
  }
}
