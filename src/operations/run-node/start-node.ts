import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { Settings } from '../../spec/types.ts'
import { createNode } from './create-node.ts'
import {
  canPublish,
  gossipPublications,
  peerPublication,
  servicePublications,
} from './desired-node.ts'
import type { NodeRunSpec } from './docker-run-line.ts'
import { findUsedHostPorts, firstFreePort, GOSSIP_PORT } from './gossip-port.ts'
import type { PortPublication } from './publish.ts'

/** Attempts with other ports, for when a host process or a concurrent start has taken one. */
const MAX_ATTEMPTS = 20
/**
 * Fewer attempts if the engine does not name the port, because it may be one that cannot be
 * changed.
 */
const MAX_ATTEMPTS_FOR_UNKNOWN_PORT = 3

/**
 * Starts a node and publishes the ports of its children, gossip, the peer channel and the proxy. If
 * the default gossip port is taken, the next free one is used in the container and on the host. The
 * ports of the stopped node `replaced` may be reused. Resolves to the container id and the spec as
 * started.
 */
export const startNode = async (
  docker: Docker,
  desired: NodeRunSpec,
  settings: Settings,
  replaced?: string,
): Promise<{ id: string; node: NodeRunSpec }> => {
  const { serf_port, peer_port, forwarder_port, insecure, reach } = settings
  const hasPorts = settings.children.some((child) => [...child.ports, ...child.expose].length > 0)
  const publish = canPublish(desired.network) ? servicePublications(desired.publish, settings) : []
  const servicePorts = new Set(publish.map(({ port }) => Number.parseInt(port, 10)))
  // A port that the user chose or published is never changed.
  const isGossipFixed =
    serf_port !== GOSSIP_PORT || desired.env.some((entry) => entry.startsWith('SERF_PORT='))
  const taken = await findUsedHostPorts(docker, replaced)
  for (let attempt = 0; ; attempt++) {
    // The gossip port is also used inside the container, where the peer channel has its port
    // already.
    const gossip = isGossipFixed ? serf_port : firstFreePort(new Set([...taken, peer_port]))
    const peer = firstFreePort(new Set([...taken, gossip]), peer_port)
    const proxy = firstFreePort(new Set([...taken, gossip, peer]), forwarder_port)
    const clusterPorts = [
      ...(servicePorts.has(gossip) ? [] : gossipPublications(gossip)),
      ...(servicePorts.has(peer_port) || insecure ? [] : [peerPublication(peer_port, peer)]),
      ...(hasPorts && !insecure ? [peerPublication(forwarder_port, proxy)] : []),
    ]
    // Nodes on the same engine reach it without host ports.
    const agentPorts = reach === 'engine' || desired.isRelayed ? [] : clusterPorts
    const node: NodeRunSpec = {
      ...desired,
      env: gossip === serf_port ? desired.env : [...desired.env, `SERF_PORT=${gossip}`],
      publish: canPublish(desired.network) ? [...agentPorts, ...publish] : publish,
    }
    const result = await createNode(docker, node)
    if ('id' in result) return { id: result.id, node }
    // If the engine does not name the port, it may be any of them.
    const isPortUnknown = result.taken === undefined
    const isGossip = result.taken === gossip && !servicePorts.has(gossip)
    const movesGossip = (isGossip || isPortUnknown) && !isGossipFixed
    const movesPeer = (result.taken === peer || isPortUnknown) && !servicePorts.has(peer_port)
    const movesProxy = result.taken === proxy || isPortUnknown
    const isExhausted = attempt >= (isPortUnknown ? MAX_ATTEMPTS_FOR_UNKNOWN_PORT : MAX_ATTEMPTS)
    if (isExhausted || !(movesGossip || movesPeer || movesProxy))
      throw portConflictError(result, isGossip, publish)
    if (movesGossip) taken.add(gossip)
    if (movesPeer) taken.add(peer)
    if (movesProxy) taken.add(proxy)
  }
}

const portConflictError = (
  { taken, message }: { taken: number | undefined; message: string },
  isGossip: boolean,
  publish: readonly PortPublication[],
): CommandError => {
  const conflicting = publish.find(({ binding }) => Number(binding.HostPort) === taken)
  const port = conflicting?.port.replace('/tcp', '') ?? 'PORT'
  return new CommandError('failed', `start the node: ${message}`, {
    hint: isGossip
      ? 'choose another gossip port: -e SERF_PORT=7950'
      : `publish it elsewhere: -p OTHER:${port}; to see which container uses it: docker ps`,
  })
}
