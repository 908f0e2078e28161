import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { listRoles } from '../../cluster/catalog/oldest.ts'
import { isRemapped, servicePorts } from '../../cluster/catalog/service-ports.ts'
import { memoizeByKey } from '../../lib/memoize.ts'
import type { Endpoint } from './endpoint.ts'
import type { MemberLocation, MemberLocations } from './member-locations.ts'

/** A warning for each role whose name does not reach all ports of its service from this node. */
export const findUnreachablePorts = (
  services: readonly NodeInfo[],
  endpoints: readonly Endpoint[],
  locations: MemberLocations,
): ReadonlyMap<string, string> => {
  const roles = new Map(listRoles(services).map(({ role, oldest }) => [role, oldest]))
  const problems = new Map<string, string>()
  for (const endpoint of endpoints) {
    const service = roles.get(endpoint.name)
    const location = service && service.id === endpoint.members[0] && locations.get(service.id)
    const problem = location && findProblem(endpoint, service, location)
    if (problem) problems.set(endpoint.name, problem)
  }
  return problems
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

const findProblem = memoizeByKey(describeProblem)
