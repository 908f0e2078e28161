import { isIP } from 'node:net'
import type { Member } from '../../api/client/api-types.ts'
import { findPeerAddress } from '../../cluster/rpc/peer-address.ts'
import { createPeerClient } from '../../cluster/rpc/peer-client.ts'
import { formatIdentity } from '../../cluster/rpc/tls.ts'
import { channelKey, clusterId } from '../../cluster/secret/secret.ts'
import { parseSecret, SECRET_FILE, STATE_DIR } from '../../cluster/secret/secret-file.ts'
import { getHostId } from '../../dashboard/cluster-data.ts'
import { DashboardError, type NodeLink, type NodeLinks } from '../../dashboard/link.ts'
import type { PortLink } from '../../dashboard/protocol.ts'
import { connectDocker, type Docker } from '../../drivers/docker/client.ts'
import { createAsyncHttpAgent } from '../../drivers/docker/endpoint/agent.ts'
import { REMOTE_TIMEOUT_MS } from '../engine/connect.ts'
import { type EngineNode, findNodes } from '../engine/nodes.ts'
import { connectHostEngine } from '../hosts/engines.ts'
import { findHostNode } from '../hosts/host-node.ts'
import { openBridge } from './bridge.ts'

/** Longer than a watch waits; callers have deadlines of their own. */
const ANSWER_MS = 60_000

/** The ways to the cluster of `first`: by the engine, and with that node's secret to other hosts. */
export const openLinks = async (
  docker: Docker,
  first: EngineNode,
  machine: string | undefined,
): Promise<NodeLinks> => {
  const kept = await docker.readText(first.containerId, `${STATE_DIR}/${SECRET_FILE}`)
  const secret = kept === undefined ? undefined : parseSecret(kept, first.container).secret
  const dial =
    secret &&
    createPeerClient({
      key: channelKey(secret),
      identity: formatIdentity(clusterId(secret), 'page'),
    })
  const published = new Map<string, readonly PortLink[]>()

  const channelOf = (member: Member) => {
    const place =
      !member.refused && isIP(member.addr) && findPeerAddress({ ...member, refused: undefined })
    if (dial && place) return { dial, place }
    throw new DashboardError('refused', `${member.name} has no peer channel`)
  }
  const running = async (engine: Docker) =>
    (await findNodes(engine)).filter(({ state }) => state === 'running')
  const find = async (engine: Docker, id: string) => {
    const node = (await running(engine)).find(({ boot }) => boot?.id === id)
    if (node) return { engine, containerId: node.containerId }
    throw new DashboardError('not-found', `${id} is not on this engine`)
  }

  /** The engine of a host: through the host of this engine, and directly. */
  const enginesOf = (host: Member, signal: AbortSignal): Promise<Docker>[] => {
    const to = { id: getHostId(host) ?? '', name: host.name }
    const agent = createAsyncHttpAgent(async () => {
      const { dial, place } = channelOf(host)
      return dial.tunnel(place, { path: to.id, answerMs: REMOTE_TIMEOUT_MS, signal })
    })
    return [
      findHostNode(docker).then((own) =>
        own ? connectHostEngine({ docker, id: own.Id, signal }, to) : docker,
      ),
      Promise.resolve(
        connectDocker({
          endpoint: { at: to.name, opening: { agent } },
          timeoutMs: REMOTE_TIMEOUT_MS,
        }),
      ),
    ]
  }

  const readPublished = async (member: string): Promise<void> => {
    const { NetworkSettings } = await docker.inspectContainer(
      (await find(docker, member)).containerId,
    )
    const ports = Object.entries(NetworkSettings.Ports).flatMap(([name, places]) => {
      const [port, { HostIp = '', HostPort } = {}] = [Number.parseInt(name, 10), places?.[0]]
      if (!HostPort || !name.endsWith('/tcp')) return []
      return {
        label: `port ${port}`,
        host: ['', '0.0.0.0', '::'].includes(HostIp) ? machine : HostIp,
        port: Number(HostPort),
      }
    })
    published.set(member, ports)
  }

  return {
    machine,
    near: async (lost, signal) => {
      const rank = ({ boot, container }: EngineNode): number =>
        boot?.id === lost ? 2 : container === first.container ? 0 : 1
      const [node] = (await running(docker))
        .filter(
          ({ boot, container }) =>
            container === first.container || boot?.cluster === first.boot?.cluster,
        )
        .sort((a, b) => rank(a) - rank(b))
      if (!node) throw new DashboardError('no-answer', 'no node of this cluster runs on the engine')
      return openBridge(docker, node.containerId, signal)
    },
    far:
      async (member): Promise<NodeLink> =>
      async (path, { of, signal }) => {
        const { dial, place } = channelOf(of ?? member)
        // After a restart another member of the cluster is at that place, and will do.
        return dial.open(
          { ...place, id: of?.id },
          { path: `/v1${path}`, answerMs: ANSWER_MS, signal },
        )
      },
    control: async (member, host, signal) => {
      const engines = [docker, ...(host ? enginesOf(host, signal) : [])]
      const found = await Promise.any(
        engines.map(async (engine) => find(await engine, member.id)),
      ).catch(() => {
        const how = `serfnode --host ssh://root@${member.addr} open --control`
        throw new DashboardError(
          'conflict',
          `${member.name} can be controlled only through the Docker engine of its host: ${how}`,
        )
      })
      return openBridge(found.engine, found.containerId, signal)
    },
    published: async (member) => {
      // Of a node on another engine, what it advertises is shown.
      if (!published.has(member)) await readPublished(member).catch(() => published.set(member, []))
      return published.get(member) ?? []
    },
  }
}
