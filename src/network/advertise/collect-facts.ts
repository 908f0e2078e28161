import type { DockerNetwork } from '../../drivers/docker/api/networks.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import {
  MULTI_HOST_DRIVERS,
  type Reachability,
  type ReachabilityFacts,
} from './decide-reachability.ts'
import { type ListenPortSettings, reserveListenPorts } from './listen-ports.ts'
import { findHostAddress, findLocalAddress, isLocalAddress } from './local-address.ts'
import type { Neighbor } from './neighbors.ts'
import { inspectAttachedNetworks } from './networks.ts'
import { needsProxyPort, type RequestedPort } from './relay/relay-ports.ts'

/** The facts of a decision, and where the node's own RPC listens. */
export type LocalNetworkFacts = ReachabilityFacts & {
  rpc_port: number
  /** Frees the ports, right before serf and the peer channel listen there. */
  release(): void
  /** On the host's network: `address` is just any of it, because none leads to other hosts now. */
  isUnsure: boolean
}

export type CollectFactsOptions = {
  settings: ListenPortSettings & {
    reach?: Reachability
    serf_ip?: string
    /** Gossip in the clear: there is no peer channel. */
    insecure: boolean
    forwarder_port: number
  }
  /** The ports that the children publish. */
  ports: readonly RequestedPort[]
  /** What else the children or their images name; undefined: an image is not there yet. */
  exposed(): Promise<Pick<RequestedPort, 'container' | 'protocol'>[] | undefined>
  /** The engine and the node's own container on it. */
  engine:
    | {
        docker: { inspectNetwork(id: string): Promise<DockerNetwork> }
        inspect: Pick<ContainerInspect, 'NetworkSettings'>
      }
    | undefined
  /** IP addresses at which others of the cluster are or may be. */
  seeds(): Promise<string[]>
  /** The nodes of the cluster on this engine that matter to one on these networks. */
  neighbors(networks: readonly string[]): Promise<Neighbor[]>
  /** The address that the node tells now; it stays while it is right. */
  advertised?: string | undefined
}

/** Collects everything that the decision about this node's reach depends on. */
export const collectNetworkFacts = async (
  options: CollectFactsOptions,
): Promise<LocalNetworkFacts> => {
  const { settings, engine, ports } = options
  const networks = engine && (await inspectAttachedNetworks(engine.docker, engine.inspect))
  const isOnHost = networks?.some(({ driver }) => driver === 'host') ?? false
  const { rpc_port, release, ...listen } = await reserveListenPorts(settings, isOnHost)
  const seeds = await options.seeds()
  const ofHost = isOnHost ? await findHostAddress(seeds) : undefined
  const isToldStill = options.advertised !== undefined && isLocalAddress(options.advertised)
  const address = isToldStill ? options.advertised : (ofHost ?? (await findLocalAddress()))
  const isDirect = networks?.some(({ driver }) => MULTI_HOST_DRIVERS.has(driver)) ?? true
  const container = engine &&
    networks && { networks, published: engine.inspect.NetworkSettings.Ports }
  const exposed = await options.exposed()
  const hasHidden =
    container !== undefined &&
    (exposed === undefined || needsProxyPort([...ports, ...exposed], container.published))
  return {
    given: {
      ...(settings.reach !== undefined && { reach: settings.reach }),
      ...(settings.serf_ip !== undefined && { serf_ip: settings.serf_ip }),
      ...(settings.given_ports.includes('serf_port') && { serf_port: settings.serf_port }),
    },
    listen: settings.insecure
      ? { gossip: listen.gossip }
      : { ...listen, ...(hasHidden && { forwarder: settings.forwarder_port }) },
    rpc_port,
    release,
    ...(container && { container }),
    ...(address !== undefined && { address }),
    isUnsure: isOnHost && ofHost === undefined,
    seeds,
    isToldElsewhere: settings.serf_ip !== undefined && !isLocalAddress(settings.serf_ip),
    neighbors:
      isDirect || settings.reach === 'hosts'
        ? []
        : await options.neighbors((networks ?? []).map(({ name }) => name)),
    ports,
  }
}
