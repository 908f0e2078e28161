// Keeps a host's Compose networks in step with the scheduler: each view becomes a topology, and the
// topology the configuration of the router, the tunnel and the node's own proxy and DNS.

import { isDeepStrictEqual } from 'node:util'
import type { LegacyService } from '../../network/migrations/proxied-replicas.ts'
import type { Router } from '../../network/router/router.ts'
import type { RouterConfig, TunnelConfig } from '../../network/router/router-config.ts'
import type { AddressesByKey } from '../../network/topology/assign-addresses.ts'
import { planHairpins } from '../../network/topology/hairpins.ts'
import type { LinkAddresses } from '../../network/topology/link-addresses.ts'
import {
  awaitsBackends,
  createRouterPlanner,
  isRouted,
} from '../../network/topology/plan-router.ts'
import { selectBackends } from '../../network/topology/select-endpoints.ts'
import type { Topology, TopologyPeer, TunnelIdentity } from '../../network/topology/topology.ts'
import type { createAbsentPeerWatch } from '../../network/tunnel/absent-peers.ts'
import type { createLostPeerWatch } from '../../network/tunnel/lost-peers.ts'
import type { createSilentPeerWatch } from '../../network/tunnel/silent-peers.ts'
import type { Routing } from '../../runtime/networks/replica-networks.ts'
import type { HostAssignments } from '../../runtime/replicas/assignments.ts'
import type { ObservedReplicas } from '../../runtime/replicas/observed-replicas.ts'
import type { HostSubnet } from '../../runtime/replicas/service-addresses.ts'
import { findAwaitedRouters, listDrains } from '../../scheduler/addresses/drains.ts'
import { findAddressProblems } from '../../scheduler/addresses/problems.ts'
import type { HostNetworkFacts } from '../../scheduler/addresses/records.ts'
import {
  awaitsJoiningPeer,
  describeStaleRouters,
  findAnsweringTransits,
  findUnroutedPeers,
  toPingedPeers,
  toWatchedPeers,
} from '../../scheduler/addresses/router-peers.ts'
import { toTopology } from '../../scheduler/addresses/topology.ts'
import { findAbsentPeers } from '../../scheduler/fencing.ts'
import { type ClusterView, lacksRecords } from '../../scheduler/view.ts'
import type { IngressSettings } from '../../spec/ingress/settings.ts'
import { INGRESS_NETWORK, PROXY_SERVICE } from '../../spec/ingress/system-project.ts'
import { listClusterAddresses, toHairpinTopology } from './hairpin-topology.ts'
import type { HostNames } from './host-names.ts'
import { createHostPorts, type PortSupervisor } from './host-ports.ts'

export type HostNetworkOptions = {
  net: Pick<HostSubnet, 'problem'>
  router: Pick<Router, 'apply' | 'status' | 'usedAddresses'>
  /** The address ranges that the host uses besides its cluster networks. */
  routes: {
    facts(): Pick<HostNetworkFacts, 'routes' | 'dockerNetworks'>
    dnsOptions(): readonly string[]
    follow(subnets: readonly string[]): void
  }
  tunnel: {
    update(
      peers: readonly TopologyPeer[],
      memberAddresses: ReadonlyMap<string, string>,
      transitsOf: (hostId: string) => readonly string[] | undefined,
    ): TunnelConfig | undefined
    identity(): TunnelIdentity | undefined
    problems(): readonly string[]
  }
  absentPeers: ReturnType<typeof createAbsentPeerWatch>
  silentPeers: Pick<ReturnType<typeof createSilentPeerWatch>, 'update' | 'silent'>
  lostPeers: ReturnType<typeof createLostPeerWatch>
  names: Pick<HostNames, 'update' | 'keepMemberAddress'>
  portSupervisor: PortSupervisor
  ingressSettings(): IngressSettings
  /** What this host reported before the agent started. */
  savedFacts: HostNetworkFacts | undefined
  /** Called when `facts` would give another result. */
  onChange(): void
  /** Called when `routing.awaitedRouters` would give another result. */
  onDrainChange(): void
}

type HostNetworkInput = {
  view: ClusterView
  assignments: HostAssignments
  observed: ObservedReplicas | undefined
  /** By member name. */
  memberAddresses: ReadonlyMap<string, string>
  /** Some member is no host. */
  hasOtherNodes: boolean
  legacyServices: readonly LegacyService[]
}

export const createHostNetwork = (options: HostNetworkOptions) => {
  const { net, router, routes, tunnel, absentPeers, names, portSupervisor, onChange } = options
  const ports = createHostPorts({
    supervisor: portSupervisor,
    onChange,
    awaitsRouter: (serviceKey) =>
      awaitsBackends(planned, router.status(), links?.ofService(serviceKey)),
  })
  const planRouter = createRouterPlanner()
  let planned: RouterConfig | undefined
  let links: LinkAddresses | undefined
  let ingressAddresses: AddressesByKey = {}
  let hairpins: ReturnType<typeof planHairpins> = { proxy: [] }
  let hostAddresses: readonly string[] = []
  let problems: readonly string[] = []
  let unroutedPeers = options.savedFacts?.unroutedPeers ?? []
  let tunnelConfig: TunnelConfig | undefined
  let lastView: ClusterView | undefined
  let awaitedRouters = new Map<string, string[]>()

  const update = (input: HostNetworkInput): void => {
    const { view, assignments, observed, memberAddresses, legacyServices } = input
    const topology = {
      ...toTopology(view),
      ...toHairpinTopology(view, memberAddresses, options.ingressSettings, names.keepMemberAddress),
    }
    const { context, problems: nameProblems } = names.update({
      legacyServices,
      isObserved: observed !== undefined,
      isAlone: memberAddresses.size <= 1,
      hasOtherNodes: input.hasOtherNodes,
      topology,
      dockerIds: observed?.networks ?? new Map(),
    })
    links = context.links
    ingressAddresses = context.exports[INGRESS_NETWORK] ?? {}
    hairpins = planHairpins(topology, context)
    hostAddresses = listClusterAddresses(view, memberAddresses, options.ingressSettings)
    // A router that outlived the previous node keeps its configuration until this one knows as much.
    if (!observed || lacksRecords(view)) return
    const { applied } = router.status()
    tunnelConfig = tunnel.update(topology.peers, memberAddresses, (id) =>
      findAnsweringTransits(view, id, applied),
    )
    lastView = view
    const hasPortTable = portSupervisor.tableProblem() === undefined
    planned = planRouter(topology, { ...context, hasPortTable })
    const drains = listDroppedDrains(view, topology)
    router.apply({ ...planned, drains, ...(tunnelConfig && { tunnel: tunnelConfig }) })
    const awaited = findAwaitedRouters(view, drains)
    if (!isDeepStrictEqual(awaited, awaitedRouters)) options.onDrainChange()
    awaitedRouters = awaited
    const hairpinsOf = (key: string) => (key === PROXY_SERVICE ? hairpins.table : undefined)
    ports.update({
      view,
      topology,
      assignments,
      observed,
      linkOf: context.links.ofService,
      hairpinsOf,
    })
    absentPeers.update(findAbsentPeers(view))
    options.silentPeers.update(toPingedPeers(view, applied))
    // A router that has yet to get its routes would find every peer silent.
    if (applied) options.lostPeers.update(toWatchedPeers(view, topology.peers))
    routes.follow(topology.networks.map(({ subnet }) => subnet))
    const current = [
      ...findAddressProblems(view),
      ...(net.problem ? [net.problem] : []),
      ...nameProblems,
      ...tunnel.problems(),
      ...describeStaleRouters(view, {
        answered: absentPeers.unattended(),
        silent: absentPeers.silent(),
      }),
      ...ports.problems(),
    ]
    const unrouted = applied ? findUnroutedPeers(view, applied) : unroutedPeers
    if (`${current} ${unrouted}` !== `${problems} ${unroutedPeers}`) onChange()
    problems = current
    unroutedPeers = unrouted
  }

  /** Whether the router is about to learn of a peer, or its peers of it. Nobody waits for a broken one. */
  const isTunnelPending = (memberHosts: readonly string[]): boolean => {
    const { applied, problem } = router.status()
    if (!lastView || problem !== undefined) return false
    if (awaitsJoiningPeer(lastView, memberHosts)) return true
    if (!tunnelConfig) return false
    return !tunnel.identity() || !isDeepStrictEqual(applied?.tunnel, tunnelConfig)
  }

  /** Other hosts route by these facts, so a saved one is kept until there is a current one. */
  const facts = (observed: ObservedReplicas | undefined): HostNetworkFacts => {
    const identity = tunnel.identity()
    const { applied, problem } = router.status()
    const unattendedPeers = absentPeers.unattended()
    const silentPeers = options.silentPeers.silent()
    return {
      endpoints: [],
      ...withoutVerdicts(options.savedFacts),
      ...routes.facts(),
      ...(observed && { endpoints: observed.endpoints }),
      ...(identity && { tunnel: identity }),
      ...(unattendedPeers.length > 0 && { unattendedPeers }),
      ...(silentPeers.length > 0 && { silentPeers }),
      ...(unroutedPeers.length > 0 && { unroutedPeers }),
      ...(applied?.drains?.length && { confirmedDrains: applied.drains }),
      ...(!applied && problem !== undefined && { lacksRouter: true }),
      problems: [
        ...new Set(
          [problem ?? [], [...(observed?.networkProblems.values() ?? [])], problems].flat(),
        ),
      ],
    }
  }

  const routing: Routing = {
    isRouted: (addresses) => isRouted(router.status().applied, addresses),
    isConfigured: () => router.status().applied !== undefined,
    problem: () => router.status().problem,
    hostDnsOptions: routes.dnsOptions,
    probeAddress: (ipv4) => links?.ofEndpoint(ipv4),
    // A drain that has just begun is in no view yet.
    awaitedRouters: (drainId) => awaitedRouters.get(drainId) ?? ['this host'],
    usedAddresses: async () => {
      // A router that is down carries no connections.
      const used = await Promise.all([
        router.usedAddresses().catch(() => []),
        portSupervisor.usedAddresses(),
      ])
      return new Set(used.flatMap((addresses) => [...addresses]))
    },
  }

  const ingressExports = {
    /** By service key: where this host's proxy reaches the services with a route. */
    addresses: (): AddressesByKey => ingressAddresses,
    hairpins: () => hairpins.proxy,
    hostAddresses: () => hostAddresses,
    /** Whether the router has these addresses, and the host's ports lead to the proxy. */
    isApplied: (): boolean => {
      const applied = new Set(
        router.status().applied?.virtualAddresses.map(({ address }) => address),
      )
      return (
        Object.values(ingressAddresses).every((address) => applied.has(address)) &&
        !ports.statuses().get(PROXY_SERVICE)?.isRerouting
      )
    },
  }

  return { update, facts, ingressExports, routing, ports, isTunnelPending }
}

const withoutVerdicts = (facts: Partial<HostNetworkFacts> = {}): Partial<HostNetworkFacts> => {
  const {
    unattendedPeers: _a,
    unroutedPeers: _b,
    confirmedDrains: _c,
    lacksRouter: _d,
    silentPeers: _e,
    ...rest
  } = facts
  return rest
}

export type HostNetwork = ReturnType<typeof createHostNetwork>

/** The ids of the drains whose containers get no new connections in this topology. */
export const listDroppedDrains = ({ state }: ClusterView, { services }: Topology): string[] => {
  // The topology lacks the networks that cannot exist on this host, but their drains wait for it too.
  const all = [...state.hosts.values()].flatMap(({ network }) => listDrains(network?.endpoints))
  if (all.length === 0) return []
  const serving = services.flatMap(({ endpoints }) =>
    listDrains(selectBackends(endpoints.filter(({ oneOff }) => !oneOff))),
  )
  return all.filter((id) => !serving.includes(id)).sort()
}
