import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { isRemapped, servicePorts } from '../../cluster/catalog/service-ports.ts'
import type { Endpoint } from './endpoint.ts'
import type { MemberLocation, MemberLocations } from './member-locations.ts'

/** A warning for each role whose name does not reach all ports of its service from this node. */
export const findUnreachablePorts = (
  services: readonly NodeInfo[],
  endpoints: readonly Endpoint[],
  locations: MemberLocations,
): ReadonlyMap<string, string> => {
  const byId = new Map(services.map((service) => [service.id, service]))
  return new Map(
    endpoints.flatMap((endpoint) => {
      const service = byId.get(endpoint.members[0] ?? '')
      const location = locations.get(service?.id ?? '')
      if (!service || !location || endpoint.name !== service.role) return []
      const problem = describeProblem(endpoint, service, location)
      return problem === undefined ? [] : [[endpoint.name, problem]]
    }),
  )
}

const describeProblem = (
  { name, isProxied }: Endpoint,
  service: NodeInfo,
  location: MemberLocation,
): string | undefined => {
  if (location.sharedAddress !== undefined) return undefined
  const node = `${service.name} (${service.service_ip})`
  const remapped = servicePorts(service, location).filter(
    (port) => isRemapped(port) && !(isProxied && port.protocol === 'tcp'),
  )
  const unpublished =
    isProxied || location.proxyPort === undefined
      ? []
      : [`${name} reaches only the published ports of ${node}: publish the others, too`]
  if (remapped.length === 0) return unpublished[0]
  const ports = remapped.map(({ container, protocol }) => `${container}/${protocol}`).join(', ')
  const flags = remapped
    .map(({ container, protocol }) => `-p ${container}:${container}/${protocol}`)
    .join(' ')
  const problem = `${name} does not reach port ${ports} of ${node}, which is published under another port number`
  return [`${problem}: publish it with ${flags}`, ...unpublished].join('; ')
}
