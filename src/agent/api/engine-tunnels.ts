// Where a `CONNECT` leads: to the Docker engine of a host, or to the children of another node.
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import type { NodeApi } from '../../api/server/node-api.ts'
import { CHILDREN_TUNNEL_PREFIX } from '../../api/server/tunnel.ts'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { ReplicaSource } from '../../cluster/catalog/replicas/replica-catalog.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeHostAccess } from '../../runtime/children/host-access.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { Settings } from '../../spec/types.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import type { LocalEngine } from '../node/local-node.ts'
import { CHILDREN_ENGINE_SOCKET } from '../node/paths.ts'

type EngineTunnelsOptions = {
  settings: Pick<Settings, 'api'>
  engine: LocalEngine | undefined
  catalog: Catalog
  replicas: ReplicaSource
  channel: Pick<PeerChannel, 'tunnel'>
  projects: NodeApi['projects']
  /** Where the stand-in for the engine listens. */
  childrenSocket?: string
  signal: AbortSignal
}

const REMOTE_TIMEOUT_MS = 20_000

export const createEngineTunnels = (options: EngineTunnelsOptions): NodeApi['openEngine'] => {
  const { settings, engine, catalog, replicas, channel, projects, signal } = options
  const { childrenSocket = CHILDREN_ENGINE_SOCKET } = options
  let serving: Promise<void> | undefined

  const serveChildren = async ({ docker, inspect, socketPath }: LocalEngine): Promise<void> => {
    const { serveChildrenEngine } = await import('./children-engine.ts')
    const findChild = async (name: string): Promise<string | undefined> => {
      const container = await inspectIfExists(docker, name)
      const labels = container?.Config.Labels ?? {}
      const isChild = labels[LABEL.owner] === inspect.Id && labels[LABEL.child] !== undefined
      if (!container || !isChild) return undefined
      const access = settings.api.right !== 'control' && describeHostAccess(container, inspect)
      if (!access) return container.Id
      throw new Error(
        `this child ${access}, so other machines need SERFNODE_API=control on its node`,
      )
    }
    await serveChildrenEngine({ path: childrenSocket, socketPath, findChild, signal })
  }

  const openChildren = async (): Promise<Duplex | undefined> => {
    if (!engine || settings.api.right === undefined || settings.api.right === 'read')
      return undefined
    serving ??= serveChildren(engine)
    await serving
    const socket = connect({ path: childrenSocket, allowHalfOpen: true })
    await once(socket, 'connect')
    return socket
  }

  const forward = async (memberId: string | undefined, path: string) => {
    const member = catalog.snapshot().members.find(({ id }) => id === memberId)
    return member && channel.tunnel(member, { path, timeoutMs: REMOTE_TIMEOUT_MS, signal })
  }

  return async (target, mayForward) => {
    if (target.startsWith(CHILDREN_TUNNEL_PREFIX)) {
      const member = target.slice(CHILDREN_TUNNEL_PREFIX.length)
      if (member === catalog.snapshot().self) return openChildren()
      return mayForward ? forward(member, target) : undefined
    }
    if (projects) return projects.engine(target, mayForward)
    const host = replicas.snapshot().hosts.find(({ id }) => id === target)
    return mayForward ? forward(host?.member, target) : undefined
  }
}
