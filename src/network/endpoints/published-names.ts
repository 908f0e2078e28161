import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import type { Endpoint } from './endpoint.ts'

/** What the hosts file and DNS are rendered from. */
export type PublishedNames = {
  services: readonly NodeInfo[]
  endpoints: ReadonlyMap<string, Endpoint>
}

/** What has not changed keeps its identity, by which readers compare. */
export const updateNames = (
  published: PublishedNames,
  services: readonly NodeInfo[],
  endpoints: readonly Endpoint[],
): PublishedNames => {
  const isSame =
    endpoints.length === published.endpoints.size &&
    endpoints.every((endpoint) => published.endpoints.get(endpoint.name) === endpoint)
  if (isSame) return services === published.services ? published : { ...published, services }
  return { services, endpoints: new Map(endpoints.map((endpoint) => [endpoint.name, endpoint])) }
}
