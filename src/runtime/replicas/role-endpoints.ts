import type { Endpoint, ProxyRoute } from '../../network/endpoints/endpoint.ts'
import type { ProxyTarget } from '../../network/topology/router-context.ts'

type EndpointsByName = ReadonlyMap<string, Endpoint>

const DNS_NAME = /^[a-z0-9_]([a-z0-9_.-]{0,252}[a-z0-9_])?$/i

/** The key of a role among the host's virtual addresses. */
export const roleKey = (name: string): string => `role ${name}`

/**
 * Lets replicas reach node roles: each gets a virtual address with the backends of the node's own
 * endpoint.
 */
export const roleEndpoints = (
  endpoints: EndpointsByName,
  addresses: Readonly<Record<string, string>>,
): ProxyRoute[] =>
  [...endpoints.values()].flatMap(({ name, backends, ports }) => {
    const virtualAddress = addresses[roleKey(name)]
    return virtualAddress === undefined ? [] : [{ virtualAddress, backends, ports }]
  })

/** Those addresses with their names in the zone `serf`. */
export const roleTargets = (
  endpoints: EndpointsByName,
  addresses: Readonly<Record<string, string>>,
): ProxyTarget[] =>
  [...endpoints.keys()].flatMap((name) => {
    const key = roleKey(name)
    const address = addresses[key]
    const names = zoneNames(name, endpoints).filter((zoneName) => DNS_NAME.test(zoneName))
    return address === undefined || names.length === 0 ? [] : { key, names, address }
  })

/** The same names as in the node's own DNS, where `web.serf` stands for all members of the role. */
const zoneNames = (name: string, endpoints: EndpointsByName): string[] => {
  const label = name.toLowerCase()
  if (label.endsWith('.serf')) return [label]
  if (label.startsWith('all.')) return [`${label}.serf`, `${label.slice(4)}.serf`]
  if (label.startsWith('leader.')) return [`${label}.serf`]
  return [
    `oldest.${label}.serf`,
    ...(endpoints.has(`leader.${name}`) ? [] : [`leader.${label}.serf`]),
  ]
}
