import type { Endpoint, ProxyRoute } from '../../network/endpoints/endpoint.ts'

type Ways = ReadonlyMap<string, Endpoint>

export const roleKey = (name: string): string => `role ${name}`
/** A name that programs can ask for. */
const NAME = /^[a-z0-9_]([a-z0-9_.-]{0,252}[a-z0-9_])?$/i

/** Where replicas find the roles of nodes: at addresses of this host, which lead where the node's own names do. */
export const roleEndpoints = (
  endpoints: Ways,
  addresses: Readonly<Record<string, string>>,
): ProxyRoute[] =>
  [...endpoints.values()].flatMap(({ name, backends, ports }) => {
    const virtualAddress = addresses[roleKey(name)]
    return virtualAddress === undefined ? [] : [{ virtualAddress, backends, ports }]
  })

/** Lines of a hosts file with the names of the zone `serf` for these. */
export const formatRoleNames = (
  endpoints: Ways,
  addresses: Readonly<Record<string, string>>,
): string =>
  [...endpoints.keys()]
    .flatMap((name) => {
      const address = addresses[roleKey(name)]
      const names = zoneNames(name, endpoints).filter((one) => NAME.test(one))
      return address === undefined || names.length === 0 ? [] : [`${address} ${names.join(' ')}\n`]
    })
    .join('')

/** As the node's own DNS has them: `web.serf` is at all of a role. */
const zoneNames = (name: string, endpoints: Ways): string[] => {
  const label = name.toLowerCase()
  if (label.endsWith('.serf')) return [label]
  if (label.startsWith('all.')) return [`${label}.serf`, `${label.slice(4)}.serf`]
  if (label.startsWith('leader.')) return [`${label}.serf`]
  return [
    `oldest.${label}.serf`,
    ...(endpoints.has(`leader.${name}`) ? [] : [`leader.${label}.serf`]),
  ]
}
