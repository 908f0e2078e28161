// How the replicas that have opted in reach the APIs of their host's node. Only their networks get an
// address for it, and the proxy lets no other port of the node through.
import type { Backend, ProxyRoute } from '../endpoints/endpoint.ts'
import type { ProxyTarget } from './router-context.ts'
import type { Topology } from './topology.ts'

/** Its key among the addresses of the proxy. */
export const API_KEY = 'node api'

export const listApiNetworks = ({ services }: Topology): string[] => [
  ...new Set(
    services.flatMap(({ usesApi, attachments }) =>
      usesApi ? attachments.map(({ network }) => network) : [],
    ),
  ),
]

export type NodeApiTarget = {
  name: string
  /** Where the node listens. */
  ip: string
  /** By the port that a replica calls: the node's. Undefined while that API is off. */
  ports: ReadonlyMap<number, number | undefined>
}

export const planApiRoute = (
  networks: readonly string[],
  address: string | undefined,
  { name, ip, ports }: NodeApiTarget,
): { routes: ProxyRoute[]; targets: ProxyTarget[] } => {
  if (networks.length === 0 || address === undefined) return { routes: [], targets: [] }
  const toBackends = (port: number | undefined): Backend[] =>
    port === undefined ? [] : [{ id: API_KEY, ip, port, isRemoteProxy: false }]
  const backends = new Map([...ports].map(([called, port]) => [called, toBackends(port)]))
  return {
    routes: [{ virtualAddress: address, backends: [], ports: backends }],
    targets: [{ key: API_KEY, names: [name], address, networks }],
  }
}
