import { isIP } from 'node:net'
import { addAbortSignal } from 'node:stream'
import type { Member } from '../api/client/api-types.ts'
import { getHostId } from '../cluster/catalog/host-id.ts'
import { findPeerAddress } from '../cluster/rpc/peer-address.ts'
import { createHostClient } from '../connect/api/host-client.ts'
import { NodeError } from '../connect/api/node-error.ts'
import { createHttpLink, forwardTo } from '../connect/api/node-link.ts'
import { openPeerAccess } from '../connect/api/peer-access.ts'
import { connectControlSocket } from '../connect/bridge/bridge.ts'
import { REMOTE_TIMEOUT_MS } from '../connect/engine/connect.ts'
import { connectHostEngine, connectTunneledEngine } from '../connect/engine/host-engines.ts'
import { findHostNode } from '../connect/nodes/find-host.ts'
import { readNodeSecret } from '../connect/nodes/node-secret.ts'
import { findNodes, type NodeOnEngine } from '../connect/nodes/nodes.ts'
import type { Docker } from '../drivers/docker/client.ts'
import { createAsyncHttpAgent } from '../drivers/docker/endpoint/agent.ts'
import type { OperationContext } from '../operations/context.ts'
import { type ClusterLink, DashboardError, type NodeLinks } from './link.ts'
import type { PortLink } from './protocol.ts'

/** Longer than a watch waits; callers have their own deadlines. */
const RESPONSE_TIMEOUT_MS = 60_000

const linkThroughEngine = (
  docker: Docker,
  container: string,
  lifetime: AbortSignal,
): ClusterLink => {
  const link = createHttpLink(() =>
    addAbortSignal(lifetime, connectControlSocket(docker, container)),
  )
  return (path, { target, ...request }) =>
    (target ? forwardTo(link, target.id) : link)(path, request)
}

/** Opens links to the cluster of `entryNode`: through the engine, and with its secret to other hosts. */
export const openLinks = async (
  context: OperationContext,
  entryNode: NodeOnEngine,
  entryMachine: string | undefined,
): Promise<NodeLinks> => {
  let docker = await context.docker()
  let machine = entryMachine
  // By name, which a replaced node keeps.
  const getPeerClient = await openPeerAccess(
    async () => (await readNodeSecret(docker, entryNode.container))?.secret,
  )
  const published = new Map<string, readonly PortLink[]>()

  const peerChannelTo = (member: Member) => {
    const peerClient = getPeerClient()
    const address =
      !member.refused && isIP(member.addr) && findPeerAddress({ ...member, refused: undefined })
    if (peerClient && address) return { peerClient, address }
    throw new NodeError({
      status: 404,
      code: 'peer-none',
      detail: `${member.name} has no peer channel`,
    })
  }
  const listRunningNodes = async (engine: Docker) =>
    (await findNodes(engine)).filter(({ state }) => state === 'running')
  const locateMember = async (engine: Docker, id: string) => {
    const node = (await listRunningNodes(engine)).find(({ boot }) => boot?.id === id)
    if (node) return { engine, containerId: node.containerId }
    throw new DashboardError('not-found', `${id} is not on this engine`)
  }

  /** Two routes to a host's engine: through this engine's host node, and directly. */
  const connectEngines = (host: Member, signal: AbortSignal): Promise<Docker>[] => {
    const target = { id: getHostId(host) ?? '', name: host.name }
    const agent = createAsyncHttpAgent(async () => {
      const { peerClient, address } = peerChannelTo(host)
      return peerClient.tunnel(address, { path: target.id, timeoutMs: REMOTE_TIMEOUT_MS, signal })
    })
    return [
      findHostNode(docker).then((hostNode) =>
        hostNode ? connectHostEngine({ docker, id: hostNode.Id, signal }, target) : docker,
      ),
      Promise.resolve(connectTunneledEngine(target.name, agent)),
    ]
  }

  const locateOnAnyEngine = (member: Member, host: Member | undefined, signal: AbortSignal) => {
    const engines = [docker, ...(host ? connectEngines(host, signal) : [])]
    return Promise.any(engines.map(async (engine) => locateMember(await engine, member.id))).catch(
      () => {
        throw new DashboardError(
          'no-answer',
          `${member.name} is not running, or its Docker engine does not answer`,
        )
      },
    )
  }

  const readPublished = async (member: string): Promise<void> => {
    const { NetworkSettings } = await docker.inspectContainer(
      (await locateMember(docker, member)).containerId,
    )
    const ports = Object.entries(NetworkSettings.Ports).flatMap(([name, bindings]) => {
      const [port, { HostIp = '', HostPort } = {}] = [Number.parseInt(name, 10), bindings?.[0]]
      if (!HostPort || !name.endsWith('/tcp')) return []
      return {
        label: `port ${port}`,
        host: ['', '0.0.0.0', '::'].includes(HostIp) ? machine : HostIp,
        port: Number(HostPort),
      }
    })
    published.set(member, ports)
  }

  /** In a remembered cluster, another host's engine takes the place of one that is lost. */
  const followCluster = async (): Promise<void> => {
    const { cluster } = context.engine
    if (!cluster) return
    await cluster.reconnect()
    docker = await context.docker()
    machine = (await cluster.address()).host
  }

  return {
    get machine() {
      return machine
    },
    local: async (lost, signal) => {
      await followCluster()
      const rank = ({ boot, container }: NodeOnEngine): number =>
        boot?.id === lost ? 2 : container === entryNode.container ? 0 : 1
      const [node] = (await listRunningNodes(docker))
        .filter(
          ({ boot, container }) =>
            container === entryNode.container || boot?.cluster === entryNode.boot?.cluster,
        )
        .sort((a, b) => rank(a) - rank(b))
      if (!node)
        throw new DashboardError('no-answer', 'no node of this cluster is running on the engine')
      return linkThroughEngine(docker, node.containerId, signal)
    },
    remote:
      async (member): Promise<ClusterLink> =>
      async (path, { target, signal }) => {
        const { peerClient, address } = peerChannelTo(target ?? member)
        // After a restart another member of the cluster has that address, and can answer instead.
        return peerClient.open(
          { ...address, id: target?.id },
          { path, timeoutMs: RESPONSE_TIMEOUT_MS, signal },
        )
      },
    control: async (member, host, signal) => {
      const location = await locateOnAnyEngine(member, host, signal)
      return linkThroughEngine(location.engine, location.containerId, signal)
    },
    operate: async (host, signal) => {
      const { engine, containerId } = await locateOnAnyEngine(host, host, signal)
      return {
        host: createHostClient(engine, containerId, signal),
        context: { ...context, docker: async () => engine, signal },
      }
    },
    published: async (member) => {
      // For a node on another engine, the dashboard shows its advertised ports instead.
      if (!published.has(member)) await readPublished(member).catch(() => published.set(member, []))
      return published.get(member) ?? []
    },
  }
}
