import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { allMembersName, type Endpoint } from './endpoint.ts'

/**
 * The endpoints to publish when no proxy runs. Each name resolves to the address of its service,
 * where some ports may be remapped, and `all.ROLE` is dropped if it needs the proxy.
 */
export const endpointsWithoutProxy = (
  services: readonly NodeInfo[],
  endpoints: readonly Endpoint[],
): readonly Endpoint[] => {
  if (!endpoints.some(({ isProxied }) => isProxied)) return endpoints
  const byId = new Map(services.map((service) => [service.id, service]))
  return endpoints.flatMap((endpoint) => {
    const service = byId.get(endpoint.members[0] ?? '')
    if (!endpoint.isProxied || !service) return [endpoint]
    if (endpoint.name === allMembersName(service.role)) return []
    return [{ ...endpoint, ip: service.service_ip, isProxied: false }]
  })
}

/**
 * The endpoints to publish until the proxy has its new configuration. A name that newly needs the
 * proxy keeps its previous endpoint, as long as all members of that are alive.
 */
export const endpointsUntilProxyUpdate = (
  endpoints: readonly Endpoint[],
  published: ReadonlyMap<string, Endpoint>,
  services: readonly NodeInfo[],
): readonly Endpoint[] => {
  if (endpoints.every(({ name, isProxied }) => published.get(name)?.isProxied === isProxied))
    return endpoints
  const liveIds = new Set(services.map(({ id }) => id))
  const isProxyRunning = [...published.values()].some(({ isProxied }) => isProxied)
  const proxiedNames = new Set(endpoints.flatMap(({ name, isProxied }) => (isProxied ? name : [])))
  return endpoints.flatMap((endpoint) => {
    const previous = published.get(endpoint.name)
    // The names of a new role appear together: a child that `needs` it may use any of them at once.
    if (!previous && proxiedNames.has(allMembersName(endpoint.name))) return []
    if (!endpoint.isProxied || previous?.isProxied) return [endpoint]
    if (previous?.members.every((id) => liveIds.has(id))) return [previous]
    // A running proxy already serves the virtual address of every published name.
    return previous && isProxyRunning ? [endpoint] : []
  })
}
