// Keeps a host's Compose networks in step with the scheduler: each view becomes a topology, and the
// topology the configuration of the router, the tunnel and the node's own proxy and DNS.

import { openHostRoutes } from '../../agent/host/network/host-routes.ts'
import { createHostTunnel } from '../../agent/host/network/host-tunnel.ts'
import type { NodeProxy } from '../../agent/network/proxy.ts'
import type { BootRecord } from '../../agent/node/boot.ts'
import type { LocalEngine } from '../../agent/node/local-node.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { openRouter } from '../../network/router/router.ts'
import type { RouterConfig } from '../../network/router/router-config.ts'
import type { LinkAddresses } from '../../network/topology/link-addresses.ts'
import {
  awaitsBackends,
  createRouterPlanner,
  isRouted,
} from '../../network/topology/plan-router.ts'
import type { LegacyService } from '../../network/topology/proxy-routes.ts'
import { createAbsentPeerWatch } from '../../network/tunnel/absent-peers.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { Routing } from '../../runtime/networks/replica-networks.ts'
import type { HostAssignments } from '../../runtime/replicas/assignments.ts'
import type { HostStore } from '../../runtime/replicas/host-store.ts'
import type { ObservedReplicas } from '../../runtime/replicas/observed-replicas.ts'
import { REPLICA_NETWORK } from '../../runtime/replicas/replica-container.ts'
import type { HostSubnet } from '../../runtime/replicas/service-addresses.ts'
import { findAddressProblems } from '../../scheduler/addresses/problems.ts'
import type { HostNetworkFacts } from '../../scheduler/addresses/records.ts'
import { toTopology } from '../../scheduler/addresses/topology.ts'
import { findAbsentPeers } from '../../scheduler/fencing.ts'
import { type ClusterView, lacksRecords } from '../../scheduler/view.ts'
import type { Settings } from '../../spec/types.ts'
import { createHostNames } from './host-names.ts'
import { createHostPorts } from './host-ports.ts'

type HostNetworkOptions = {
  /** This host's id. */
  self: string
  settings: Pick<Settings, 'api'>
  boot: BootRecord
  engine: LocalEngine
  net: HostSubnet
  store: HostStore
  /** What this host reported before the agent started. */
  savedFacts: HostNetworkFacts | undefined
  proxy: Pick<NodeProxy, 'names' | 'serveServices'>
  /** Called when `facts` or `update` would give another result. */
  onChange(): void
  /** Called when `routing` would. */
  onRouted(): void
  log: Logger
  signal: AbortSignal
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

export const openHostNetwork = async (options: HostNetworkOptions) => {
  const { engine, net, onChange, log, signal } = options
  const { router: address, gateway, subnet, node } = net
  const router = openRouter({
    docker: engine.docker,
    image: engine.inspect.Image,
    uplink: { network: REPLICA_NETWORK, address, gateway, subnet, node },
    labels: { [LABEL.helper]: 'router' },
    onChange: () => {
      options.onRouted()
      onChange()
    },
    log,
    signal,
  })
  const routes = openHostRoutes(options)
  const tunnel = await createHostTunnel({ ...options, publicKey: () => router.status().publicKey })
  const absentPeers = createAbsentPeerWatch({
    ping: router.ping,
    isNodeAnswering: tunnel.isNodeAnswering,
    onChange,
    signal,
  })
  const names = createHostNames({
    ...options,
    onError: (error) =>
      log.warn({ error: describeError(error) }, 'could not save the names of services'),
  })
  const ports = createHostPorts({
    ...options,
    awaitsRouter: (serviceKey) =>
      awaitsBackends(planned, router.status(), links?.ofService(serviceKey)),
  })
  const planRouter = createRouterPlanner()
  let planned: RouterConfig | undefined
  let links: LinkAddresses | undefined
  let problems: readonly string[] = []

  const update = (input: HostNetworkInput): void => {
    const { view, assignments, observed, memberAddresses, legacyServices } = input
    const topology = toTopology(view)
    const { context, problems: nameProblems } = names.update({
      legacyServices,
      isObserved: observed !== undefined,
      isAlone: memberAddresses.size <= 1,
      hasOtherNodes: input.hasOtherNodes,
      topology,
      dockerIds: observed?.networks ?? new Map(),
    })
    links = context.links
    // A router that outlived the previous node keeps its configuration until this one knows as much.
    if (!observed || lacksRecords(view)) return
    const tunnelConfig = tunnel.update(topology.peers, memberAddresses)
    planned = planRouter(topology, context)
    router.apply({ ...planned, ...(tunnelConfig && { tunnel: tunnelConfig }) })
    ports.update({ view, topology, assignments, observed, linkOf: context.links.ofService })
    absentPeers.update(findAbsentPeers(view))
    routes.follow(topology.networks.map(({ subnet }) => subnet))
    const current = [
      ...findAddressProblems(view),
      ...(net.problem ? [net.problem] : []),
      ...nameProblems,
      ...tunnel.problems(),
      ...ports.problems(),
    ]
    if (current.join() !== problems.join()) onChange()
    problems = current
  }

  /** Other hosts route by these facts, so a saved one is kept until there is a current one. */
  const facts = (observed: ObservedReplicas | undefined): HostNetworkFacts => {
    const identity = tunnel.identity()
    const { unattendedPeers: _, ...saved } = options.savedFacts ?? {}
    const unattendedPeers = absentPeers.unattended()
    return {
      endpoints: [],
      ...saved,
      ...routes.facts(),
      ...(observed && { endpoints: observed.endpoints }),
      ...(identity && { tunnel: identity }),
      ...(unattendedPeers.length > 0 && { unattendedPeers }),
      problems: [
        ...new Set(
          [
            router.status().problem ?? [],
            [...(observed?.networkProblems.values() ?? [])],
            problems,
          ].flat(),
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
    usedAddresses: async () => {
      // A router that is down carries no connections.
      const used = await Promise.all([
        router.usedAddresses().catch(() => []),
        ports.usedAddresses(),
      ])
      return new Set(used.flatMap((addresses) => [...addresses]))
    },
  }

  return {
    update,
    facts,
    routing,
    ports,
    proxyAddressOf: names.addressOf,
    refreshRoutes: routes.refresh,
    run: () => Promise.all([router.run(), routes.run(), tunnel.run(), ports.run()]),
  }
}
