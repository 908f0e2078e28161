// Connects the tunnel to a real host: its engine, its addresses and its proxy.

import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { createSerialQueue } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import { addressAt } from '../../../lib/ip.ts'
import type { Logger } from '../../../lib/log.ts'
import { writeStateFile } from '../../../lib/state-file.ts'
import type { TunnelConfig } from '../../../network/router/router-config.ts'
import { ROUTER_NAME } from '../../../network/router/router-container.ts'
import type { TopologyPeer, TunnelIdentity } from '../../../network/topology/topology.ts'
import { createCheckSession } from '../../../network/tunnel/check-session.ts'
import { dialFallback, listenForFallbacks } from '../../../network/tunnel/fallback-connection.ts'
import {
  type KnownPeers,
  loadKnownPeers,
  rememberPeers,
} from '../../../network/tunnel/known-peers.ts'
import { answerProbes, probePath } from '../../../network/tunnel/path-probe.ts'
import { createPeerLinks, type LinkTarget } from '../../../network/tunnel/peer-links.ts'
import { planTunnel } from '../../../network/tunnel/plan-tunnel.ts'
import { pingRouter } from '../../../network/tunnel/tunnel-checks.ts'
import { createTunnelPort } from '../../../network/tunnel/tunnel-port.ts'
import { SAFE_PATH_MTU, WIREGUARD_PORT } from '../../../network/tunnel/wireguard-config.ts'
import { REPLICA_NETWORK } from '../../../runtime/replicas/replica-network.ts'
import type { HostSubnet } from '../../../runtime/replicas/service-addresses.ts'
import type { BootRecord } from '../../node/boot.ts'
import type { LocalEngine } from '../../node/local-node.ts'
import {
  PROXY_CERTIFICATE_FILE,
  PROXY_UID,
  TUNNEL_PEERS_FILE,
  TUNNEL_SOCKET,
} from '../../node/paths.ts'

type HostTunnelOptions = {
  /** This host's id. */
  self: string
  boot: Pick<BootRecord, 'id' | 'forwarder_port' | 'bind_ip' | 'problem'>
  engine: Pick<LocalEngine, 'docker' | 'inspect'>
  net: HostSubnet
  /** The router's WireGuard key, once it has one. */
  publicKey(): string | undefined
  /** The name of that host or `this host`, if either is overloaded. */
  findOverloaded(hostId: string): string | undefined
  /** Called when `update`, `identity` or `problems` would return something else. */
  onChange(): void
  log: Logger
  signal: AbortSignal
}

export const createHostTunnel = async (options: HostTunnelOptions) => {
  const { self, boot, engine, net, findOverloaded, onChange, log, signal } = options
  const addresses = {
    holder: addressAt(net.lower, -2),
    router: net.router,
    node: net.node,
  }
  /** The router may still send to a fallback of the previous agent. */
  const instance = randomUUID().slice(0, 8)
  const enqueue = createSerialQueue()
  let known = await loadKnownPeers(TUNNEL_PEERS_FILE)
  let peerProblems: readonly string[] = []

  const connect = ({ hostId: to, address, port }: LinkTarget) =>
    dialFallback({ address, port, from: self, to, certificate: PROXY_CERTIFICATE_FILE })

  const listen = async (until: AbortSignal): Promise<void> => {
    await answerProbes({ hostId: self, address: net.node, port: WIREGUARD_PORT }, until)
    // Until the port has a status, a peer's probes fail even on an open path.
    const accept = (from: string) => port.status() && links.accept(from)
    await listenForFallbacks({ path: TUNNEL_SOCKET, uid: PROXY_UID, hostId: self, accept }, until)
  }

  const router = { address: addresses.router, port: WIREGUARD_PORT }
  const runCheck = createCheckSession(engine.docker, ROUTER_NAME, signal)
  const links = createPeerLinks({
    self,
    nodeAddress: net.node,
    router,
    runCheck,
    findOverloaded,
    connect,
    onChange,
    signal,
  })
  const port = createTunnelPort({
    docker: engine.docker,
    listen,
    forwarder: {
      image: engine.inspect.Image,
      network: REPLICA_NETWORK,
      addresses,
      bindAddress: boot.bind_ip,
    },
    mayHaveForwarder: Object.keys(known).length > 0,
    onChange,
    log,
  })

  const remember = (next: KnownPeers): void => {
    if (isDeepStrictEqual(next, known)) return
    known = next
    enqueue(() => writeStateFile(TUNNEL_PEERS_FILE, known)).catch((error) =>
      log.warn({ error: describeError(error) }, 'could not save the addresses of other hosts'),
    )
  }

  const toTarget = (
    { id, member, isUp }: TopologyPeer,
    transits: LinkTarget['transits'],
  ): LinkTarget[] => {
    const { address, identity } = known[id] ?? {}
    return address && identity ? [{ hostId: id, member, isUp, address, ...identity, transits }] : []
  }

  return {
    /** Returns the router's part. `memberAddresses` is by member name. */
    update: (
      peers: readonly TopologyPeer[],
      memberAddresses: ReadonlyMap<string, string>,
      transitsOf: (hostId: string) => LinkTarget['transits'],
    ): TunnelConfig | undefined => {
      const measured = links.states()
      const pathMtuOf = (id: string) => measured.get(id)?.pathMtu
      remember(rememberPeers(known, peers, { memberAddresses, pathMtuOf }))
      links.update(peers.flatMap((peer) => toTarget(peer, transitsOf(peer.id))))
      // The UDP port has the number of the proxy's TCP port. Without an address, it stays as it is.
      if (boot.problem === undefined)
        port.want(peers.length > 0 ? (boot.forwarder_port ?? WIREGUARD_PORT) : undefined)
      const { config, problems } = planTunnel({
        peers,
        known,
        links: links.states(),
        publicKey: options.publicKey(),
        natRevision: [instance, memberAddresses.get(boot.id), port.status()?.startedAt].join(' '),
        findOverloaded,
      })
      peerProblems = problems
      return config
    },
    /** Undefined until the port is open, or has failed to: datagrams that come earlier bypass its NAT. */
    identity: (): TunnelIdentity | undefined => {
      const [publicKey, status] = [options.publicKey(), port.status()]
      return publicKey !== undefined && status ? { publicKey, port: status.port } : undefined
    },
    ping: (addresses: readonly string[]) => pingRouter(runCheck, addresses),
    isNodeAnswering: async (hostId: string): Promise<boolean> => {
      const { address, identity } = known[hostId] ?? {}
      if (!address || !identity) return false
      const target = { hostId, address, port: identity.port }
      return (await probePath(target, [SAFE_PATH_MTU])) !== undefined
    },
    problems: (): string[] => [port.status()?.problem ?? [], peerProblems].flat(),
    run: (): Promise<void> => port.run(signal),
  }
}
