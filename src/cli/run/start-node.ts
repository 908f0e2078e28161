import type { Docker } from '../../drivers/docker/client.ts'
import type { Settings } from '../../spec/types.ts'
import { CliError } from '../cli-error.ts'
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

/** Ports that are tried when others take them at the same moment, or when the host has them. */
const MOST_TRIES = 20
/** When it is not known which one is taken: it may be one that cannot be another. */
const MOST_UNNAMED = 3

/**
 * Starts `wanted` with the ports of its children, of gossip and of the peer channel published. When
 * the usual gossip port is taken the next free one is used, inside and out; it may take those of the
 * stopped node `replaced`. Resolves to the container's id and to the node as it was started.
 */
export const startNode = async (
  docker: Docker,
  wanted: NodeRunSpec,
  settings: Settings,
  replaced?: string,
): Promise<{ id: string; node: NodeRunSpec }> => {
  const { serf_port, peer_port, forwarder_port, insecure, reach } = settings
  const hasPorts = settings.children.some((one) => [...one.ports, ...one.expose].length > 0)
  const publish = canPublish(wanted.network) ? servicePublications(wanted.publish, settings) : []
  const ours = new Set(publish.map(({ port }) => Number.parseInt(port, 10)))
  // A port that the user chose or published is never changed.
  const chosen = serf_port !== GOSSIP_PORT || wanted.env.some((one) => one.startsWith('SERF_PORT='))
  const taken = await findUsedHostPorts(docker, replaced)
  for (let tries = 0; ; tries++) {
    // Inside, the channel has its port already.
    const port = chosen ? serf_port : firstFreePort(new Set([...taken, peer_port]))
    const peer = firstFreePort(new Set([...taken, port]), peer_port)
    const forwarder = firstFreePort(new Set([...taken, port, peer]), forwarder_port)
    const forOthers = [
      ...(ours.has(port) ? [] : gossipPublications(port)),
      ...(ours.has(peer_port) || insecure ? [] : [peerPublication(peer_port, peer)]),
      ...(hasPorts && !insecure ? [peerPublication(forwarder_port, forwarder)] : []),
    ]
    // On its own engine others reach it without a port of the host.
    const own = reach === 'engine' ? [] : forOthers
    const node: NodeRunSpec = {
      ...wanted,
      env: port === serf_port ? wanted.env : [...wanted.env, `SERF_PORT=${port}`],
      publish: canPublish(wanted.network) ? [...own, ...publish] : publish,
    }
    const started = await createNode(docker, node)
    if ('id' in started) return { id: started.id, node }
    // An engine that does not say which port it is may mean either.
    const isUnnamed = started.taken === undefined
    const isGossip = started.taken === port && !ours.has(port)
    const movesGossip = (isGossip || isUnnamed) && !chosen
    const movesPeer = (started.taken === peer || isUnnamed) && !ours.has(peer_port)
    const movesForwarder = started.taken === forwarder || isUnnamed
    const isOver = tries >= (isUnnamed ? MOST_UNNAMED : MOST_TRIES)
    if (isOver || !(movesGossip || movesPeer || movesForwarder))
      throw portTaken(started, isGossip, publish)
    if (movesGossip) taken.add(port)
    if (movesPeer) taken.add(peer)
    if (movesForwarder) taken.add(forwarder)
  }
}

const portTaken = (
  { taken, message }: { taken: number | undefined; message: string },
  isGossip: boolean,
  publish: readonly PortPublication[],
): CliError => {
  const inside = publish.find(({ binding }) => Number(binding.HostPort) === taken)
  const port = inside?.port.replace('/tcp', '') ?? 'PORT'
  return new CliError('failed', `start the node: ${message}`, {
    hint: isGossip
      ? 'choose another gossip port: -e SERF_PORT=7950'
      : `publish it elsewhere: -p OTHER:${port}; to see which container uses it: docker ps`,
  })
}
