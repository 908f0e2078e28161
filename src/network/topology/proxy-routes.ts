// The services that the node's proxy serves: to nodes and their children, to legacy replicas, and to
// the proxies of other hosts.

import { groupBy } from '../../lib/group-by.ts'
import { stableHash } from '../../lib/hash.ts'
import { replicaKeyOfId, serviceKeyOf } from '../../lib/replica-key.ts'
import type { Backend, ProxyRoute } from '../endpoints/endpoint.ts'
import {
  type LegacyService,
  listLegacyCandidates,
  listMovingKeys,
  planMovingServices,
} from '../migrations/proxied-replicas.ts'
import type { LinkAddresses } from './link-addresses.ts'
import {
  type BackendCandidate,
  PLACEHOLDER_BACKEND,
  preferReady,
  proxyKey,
} from './proxy-backends.ts'
import type { RouterContext } from './router-context.ts'
import { selectBackends } from './select-endpoints.ts'
import { isExportedToAll, serviceZoneNames, zoneNamesOf } from './services.ts'
import type { Topology, TopologyEndpoint, TopologyService } from './topology.ts'

/** At least one of `legacy` and `routed` is present. Both are while the service is being moved. */
export type ProxiedService = {
  project: string
  name: string
  /** In the zone `serf`. */
  names: readonly string[]
  legacy?: LegacyService | undefined
  routed?: TopologyService | undefined
}

type ProxyPlan = Pick<RouterContext, 'proxyTargets' | 'legacyBackends'> & {
  routes: readonly ProxyRoute[]
  /** In the format of a hosts file. */
  hosts: string
}

/**
 * The proxy must not be a way around isolation, so it serves only the services that admit nodes. A project that
 * still has legacy replicas is served as a whole, because they depend on it.
 */
export const listProxiedServices = (
  { networks, services }: Topology,
  legacyServices: readonly LegacyService[],
): ProxiedService[] => {
  const networksByName = new Map(networks.map((network) => [network.name, network]))
  const legacyProjects = new Set(legacyServices.map(({ project }) => project))
  const proxied = new Map<string, ProxiedService>()
  for (const legacy of legacyServices) {
    const { project, name, aliases } = legacy
    const names = serviceZoneNames(project, [name, ...aliases])
    proxied.set(serviceKeyOf(legacy), { project, name, names, legacy })
  }
  for (const routed of services) {
    const { project, name } = routed
    if (!legacyProjects.has(project) && !isExportedToAll(routed, [undefined], networksByName))
      continue
    const { legacy } = proxied.get(serviceKeyOf(routed)) ?? {}
    proxied.set(serviceKeyOf(routed), { project, name, names: zoneNamesOf(routed), legacy, routed })
  }
  return [...proxied.values()]
}

/** The id by which a node requests one replica, such as `shop/web/2`, from the proxy of its host. */
export const replicaProxyId = (replicaKey: string): string => stableHash(`replica ${replicaKey}`)

/** By `replicaProxyId`. During an update a replica has two containers, and the better one counts. */
export const planReplicaBackends = (
  services: readonly ProxiedService[],
  links: LinkAddresses,
): Map<string, Backend[]> => {
  const local = services
    .flatMap(({ routed }) => routed?.endpoints ?? [])
    .filter(({ location, oneOff }) => location === 'local' && !oneOff)
    .map((endpoint) => ({ ...endpoint, isSecondary: false }))
  const groups = groupBy(local, ({ id }) => replicaProxyId(replicaKeyOfId(id)))
  return new Map(
    [...groups].map(([id, group]) => [
      id,
      toLocalCandidates(group, links).map(({ backend }) => backend),
    ]),
  )
}

export const listProxyKeys = (services: readonly ProxiedService[]): string[] =>
  services.flatMap((service) => [proxyKey(service), ...listMovingKeys(service)])

/** `addresses` has those of `listProxyKeys`, as far as the legacy network has room for them. */
export const planProxy = (
  services: readonly ProxiedService[],
  addresses: Readonly<Record<string, string>>,
  links: LinkAddresses,
): ProxyPlan => {
  const served = services.flatMap((service) => {
    const address = addresses[proxyKey(service)]
    return address === undefined ? [] : { ...service, key: serviceKeyOf(service), address }
  })
  const moving = planMovingServices(services, addresses)
  return {
    routes: [
      ...served.map((service) => toRoute(service, service.address, links)),
      ...moving.routes,
    ],
    hosts: served.map(toHostsLine).join(''),
    proxyTargets: served
      .filter(({ routed }) => !routed)
      .map(({ key, project, names, address }) => ({ key, project, names, address })),
    legacyBackends: moving.backends,
  }
}

/** An alias may be any text, and a hosts file has no escapes. */
const toHostsLine = ({ address, names }: { address: string; names: readonly string[] }): string =>
  `${address} ${names.filter((name) => /^[\w.-]+$/.test(name)).join(' ')}\n`

/** The routes before the first observation, which make connections to every address wait. */
export const pendingRoutes = (addresses: Readonly<Record<string, string>>): ProxyRoute[] =>
  Object.entries(addresses).map(([key, virtualAddress]) => ({
    virtualAddress,
    backends: [PLACEHOLDER_BACKEND],
    ports: new Map(),
    service: { id: stableHash(key), localBackends: [PLACEHOLDER_BACKEND] },
  }))

const toRoute = (
  service: ProxiedService,
  virtualAddress: string,
  links: LinkAddresses,
): ProxyRoute => {
  const { legacy, routed } = service
  const replicas = routed?.endpoints.filter(({ oneOff }) => !oneOff) ?? []
  const link = toCandidate(
    links.ofService(serviceKeyOf(service)),
    replicas.some(({ state }) => state === 'ready'),
  )
  // Another host's proxy gets only local replicas, so that no connection passes between hosts twice.
  // Only the router can follow a primary.
  const local = routed?.hasPrimary ? link : toLocalCandidates(replicas, links)
  return {
    virtualAddress,
    backends: preferReady([...listLegacyCandidates(legacy), ...link]),
    ports: new Map(),
    service: {
      id: stableHash(proxyKey(service)),
      localBackends: preferReady([...(legacy?.local ?? []), ...local]),
    },
  }
}

const toLocalCandidates = (
  endpoints: readonly TopologyEndpoint[],
  links: LinkAddresses,
): BackendCandidate[] =>
  selectBackends(endpoints.filter(({ location }) => location === 'local')).flatMap(
    ({ addresses, state }) => {
      const [own] = Object.values(addresses)
      return toCandidate(own && links.ofEndpoint(own.ipv4), state === 'ready')
    },
  )

const toCandidate = (ip: string | undefined, isReady: boolean): BackendCandidate[] =>
  ip === undefined ? [] : [{ backend: { id: ip, ip, isRemoteProxy: false }, isReady }]
