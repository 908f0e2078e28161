import type { DockerNetwork } from '../../drivers/docker/api/networks.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import type { ChildPort } from '../../spec/types.ts'
import {
  MULTI_HOST_DRIVERS,
  type Reachability,
  type ReachabilityFacts,
} from './decide-reachability.ts'
import { type ListenPortSettings, reserveListenPorts } from './listen-ports.ts'
import { findHostAddress, findLocalAddress, isLocalAddress } from './local-address.ts'
import type { Neighbor } from './neighbors.ts'
import { inspectAttachedNetworks } from './networks.ts'
import { needsProxyPort } from './relay/relay-ports.ts'

/** The inputs of `decideReachability`, and the ports that were reserved while collecting them. */
export type LocalNetworkFacts = ReachabilityFacts & {
  rpc_port: number
  /** Frees the ports. Call it right before Serf and the peer channel listen on them. */
  release(): void
  /** The node is on the host's network, which has no route out, so `address` is only a guess. */
  hasNoRoute: boolean
}

type CollectFactsOptions = {
  settings: ListenPortSettings & {
    reach?: Reachability
    serf_ip?: string
    /** Gossip is unencrypted, and there is no peer channel. */
    insecure: boolean
    forwarder_port: number
  }
  /** The ports that the children publish. */
  ports: readonly ChildPort[]
  /** Other ports that the children or their images expose; undefined while an image is missing. */
  exposed(): Promise<Pick<ChildPort, 'container' | 'protocol'>[] | undefined>
  /** The engine and the node's own container on it. */
  engine:
    | {
        docker: { inspectNetwork(id: string): Promise<DockerNetwork> }
        inspect: Pick<ContainerInspect, 'NetworkSettings'>
      }
    | undefined
  /** IP addresses at which other members are or may be. */
  seeds(): Promise<string[]>
  /** The cluster's nodes on this engine that matter to a node on these networks. */
  neighbors(networks: readonly string[]): Promise<Neighbor[]>
  /** The currently advertised address, which is kept while it is still valid. */
  advertised?: string | undefined
}

/** Inspects the node's container and network for the inputs of `decideReachability`. */
export const collectNetworkFacts = async (
  options: CollectFactsOptions,
): Promise<LocalNetworkFacts> => {
  const { settings, engine, ports } = options
  const networks = engine && (await inspectAttachedNetworks(engine.docker, engine.inspect))
  const isOnHost = networks?.some(({ driver }) => driver === 'host') ?? false
  const { rpc_port, release, ...listen } = await reserveListenPorts(settings, isOnHost)
  const seeds = await options.seeds()
  const hostAddress = isOnHost ? await findHostAddress(seeds) : undefined
  const isAdvertisedValid = options.advertised !== undefined && isLocalAddress(options.advertised)
  const address = isAdvertisedValid
    ? options.advertised
    : (hostAddress ?? (await findLocalAddress()))
  const isMultiHost = networks?.some(({ driver }) => MULTI_HOST_DRIVERS.has(driver)) ?? true
  const container = engine &&
    networks && { networks, published: engine.inspect.NetworkSettings.Ports }
  const exposed = await options.exposed()
  const needsProxy =
    container !== undefined &&
    (exposed === undefined || needsProxyPort([...ports, ...exposed], container.published))
  return {
    configured: {
      ...(settings.reach !== undefined && { reach: settings.reach }),
      ...(settings.serf_ip !== undefined && { serf_ip: settings.serf_ip }),
      ...(settings.given_ports.includes('serf_port') && { serf_port: settings.serf_port }),
    },
    listen: settings.insecure
      ? { gossip: listen.gossip }
      : { ...listen, ...(needsProxy && { proxy: settings.forwarder_port }) },
    rpc_port,
    release,
    ...(container && { container }),
    ...(address !== undefined && { address }),
    hasNoRoute: isOnHost && hostAddress === undefined,
    seeds,
    hasForeignSerfIp: settings.serf_ip !== undefined && !isLocalAddress(settings.serf_ip),
    neighbors:
      isMultiHost || settings.reach === 'hosts'
        ? []
        : await options.neighbors((networks ?? []).map(({ name }) => name)),
    ports,
  }
}
