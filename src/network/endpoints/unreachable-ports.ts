import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import type { Endpoint, MemberLocation } from './endpoint.ts'
import { servicePorts } from './member-locations.ts'

/**
 * Names of roles that do not lead to each port of their service from here, with the reason and what to do.
 */
export const findUnreachablePorts = (
  services: readonly NodeInfo[],
  endpoints: readonly Endpoint[],
  places: ReadonlyMap<string, MemberLocation>,
): ReadonlyMap<string, string> => {
  const byId = new Map(services.map((service) => [service.id, service]))
  return new Map(
    endpoints.flatMap((way) => {
      const service = byId.get(way.members[0] ?? '')
      const place = places.get(service?.id ?? '')
      if (!service || !place || way.name !== service.role) return []
      const problem = problemOf(way, service, place)
      return problem === undefined ? [] : [[way.name, problem]]
    }),
  )
}

const problemOf = (
  { name, isProxied }: Endpoint,
  service: NodeInfo,
  place: MemberLocation,
): string | undefined => {
  if (place.near !== undefined) return undefined
  const at = `${service.name} (${service.service_ip})`
  const lost = servicePorts(service, place).filter(
    ({ inside, outside, protocol }) =>
      !outside.includes(inside) && !(isProxied && protocol === 'tcp'),
  )
  const hidden =
    isProxied || place.forwarder === undefined
      ? []
      : [`${name} leads only to the published ports of ${at}: publish the others, too`]
  if (lost.length === 0) return hidden[0]
  const ports = lost.map(({ inside, protocol }) => `${inside}/${protocol}`).join(', ')
  const publish = lost.map(({ inside, protocol }) => `-p ${inside}:${inside}/${protocol}`).join(' ')
  const moved = `${name} does not lead to port ${ports} of ${at}, which is published under another port number`
  return [`${moved}: publish it with ${publish}`, ...hidden].join('; ')
}
