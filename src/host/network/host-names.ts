import { isDeepStrictEqual } from 'node:util'
import { createSerialQueue } from '../../lib/async.ts'
import type { EndpointSource } from '../../network/endpoints/endpoint-view.ts'
import type { LegacyService } from '../../network/migrations/proxied-replicas.ts'
import type { HostServiceRoutes } from '../../network/proxy/haproxy-backends.ts'
import { API_KEY, listApiNetworks, planApiRoute } from '../../network/topology/api-route.ts'
import { assignExportAddresses } from '../../network/topology/export-addresses.ts'
import { assignLinkAddresses, type LinkAddresses } from '../../network/topology/link-addresses.ts'
import { proxyKey } from '../../network/topology/proxy-backends.ts'
import {
  listProxiedServices,
  listProxyKeys,
  planProxy,
  planReplicaBackends,
} from '../../network/topology/proxy-routes.ts'
import type { RouterContext } from '../../network/topology/router-context.ts'
import type { Topology } from '../../network/topology/topology.ts'
import type { HostStore } from '../../runtime/replicas/host-store.ts'
import { roleEndpoints, roleKey, roleTargets } from '../../runtime/replicas/role-endpoints.ts'
import { allocateAddresses, type HostSubnet } from '../../runtime/replicas/service-addresses.ts'
import {
  API_PORT,
  CONSUL_PORT,
  NODE_API_NAME,
  REPLICA_API_ADDRESS,
} from '../../spec/settings/api-ports.ts'
import type { Settings } from '../../spec/types.ts'

type HostNamesOptions = {
  /** The ports of the node's own API, and of Consul's if it serves that. */
  apiPorts: { own: Settings['api']['port']; consul: number | undefined }
  net: HostSubnet
  store: HostStore
  proxy: { names: Pick<EndpointSource, 'snapshot'>; serveServices(routes: HostServiceRoutes): void }
  /** Replaces one of the hosts files of the node's DNS. */
  writeHosts(file: 'names' | 'roles', text: string): Promise<unknown>
  onError(error: unknown): void
}

type HostNamesInput = {
  topology: Topology
  legacyServices: readonly LegacyService[]
  /** The local containers have been observed. */
  isObserved: boolean
  /** The cluster has no other member. */
  isAlone: boolean
  /** Some member is no host, so it may call single replicas. */
  hasOtherNodes: boolean
  /** By name: the ids of the Docker networks that exist on this host. */
  dockerIds: ReadonlyMap<string, string>
}

/** The role of a host's node without a node file. It has no children to connect to. */
const PLAIN_HOST_ROLE = 'host'

/**
 * Assigns and saves the addresses that services and roles have on this host only, and points the
 * node's proxy and DNS at them.
 */
export const createHostNames = (options: HostNamesOptions) => {
  const { apiPorts, net, store, proxy, writeHosts, onError } = options
  const enqueue = createSerialQueue()
  const apiTarget = {
    name: NODE_API_NAME,
    ip: REPLICA_API_ADDRESS,
    ports: new Map([
      [API_PORT, apiPorts.own],
      [CONSUL_PORT, apiPorts.consul],
    ]),
  }
  let lastWritten = ''
  let links: LinkAddresses | undefined

  const save = (changes: Parameters<HostStore['change']>[0]): void => {
    const saved = store.current()
    if (!isDeepStrictEqual({ ...saved, ...changes }, saved)) store.change(changes).catch(onError)
  }

  /** Service names have a file of their own because other nodes on this host read it too. */
  const writeNames = async (serviceNames: string, roleNames: string): Promise<void> => {
    if (serviceNames + roleNames === lastWritten) return
    await writeHosts('names', serviceNames)
    await writeHosts('roles', roleNames)
    lastWritten = serviceNames + roleNames
  }

  /** Returns what `planRouter` needs, and the problems for `status`. */
  const update = (input: HostNamesInput): { context: RouterContext; problems: string[] } => {
    const { topology, legacyServices, isObserved, isAlone, hasOtherNodes, dockerIds } = input
    const saved = store.current()
    const { services: nodes, endpoints: roles = new Map() } = proxy.names.snapshot()
    const services = listProxiedServices(topology, legacyServices)
    const apiNetworks = listApiNetworks(topology)
    const apiKeys = apiNetworks.length > 0 ? [API_KEY] : []
    const keys = [...apiKeys, ...listProxyKeys(services), ...[...roles.keys()].map(roleKey)]
    const addresses = allocateAddresses(keys, saved.addresses, net)
    links = assignLinkAddresses(topology, links ?? { services: saved.linkAddresses ?? {} })
    const { routes, hosts, legacyBackends, ...planned } = planProxy(services, addresses, links)
    const ofRoles = roleTargets(roles, addresses)
    const api = planApiRoute(apiNetworks, addresses[API_KEY], apiTarget)
    const proxyTargets = [...api.targets, ...ofRoles, ...planned.proxyTargets]
    const { exports, problems } = assignExportAddresses(
      topology,
      { dockerIds, proxyTargets },
      saved.exportAddresses,
    )
    // Other nodes use the services' names, and other hosts the proxy's port for their tunnels.
    const usesProxy =
      legacyServices.length > 0 ||
      apiKeys.length > 0 ||
      !isAlone ||
      nodes.some(({ role }) => role !== PLAIN_HOST_ROLE)
    save({
      addresses,
      linkAddresses: links.services,
      // The networks and roles are not all known before the first observation.
      ...(isObserved && { exportAddresses: exports, usesProxy }),
    })
    // The proxy comes before the names, because a program may use a name at once.
    if (isObserved) {
      const endpoints = [...routes, ...api.routes, ...roleEndpoints(roles, addresses)]
      const replicas = hasOtherNodes ? planReplicaBackends(services, links) : undefined
      // A restarted agent may not know the other members yet.
      const isNeeded = usesProxy || Boolean(saved.usesProxy)
      proxy.serveServices({ address: net.node, endpoints, replicas, isNeeded })
    }
    const roleNames = ofRoles.map(({ address, names }) => `${address} ${names.join(' ')}\n`)
    enqueue(() => writeNames(hosts, roleNames.join(''))).catch(onError)
    const context = { dockerIds, links, exports, proxyTargets, legacyBackends }
    return { context: { ...context, hasConsulNames: apiPorts.consul !== undefined }, problems }
  }

  return {
    /** The address of a service at the node's proxy. */
    addressOf: (project: string, name: string): string =>
      store.current().addresses[proxyKey({ project, name })] ?? '',
    /** Saves this host's address in the cluster. Without one, returns the last. */
    keepMemberAddress: (address: string | undefined): string | undefined => {
      if (address) save({ memberAddress: address })
      return store.current().memberAddress
    },
    update,
  }
}

export type HostNames = ReturnType<typeof createHostNames>
