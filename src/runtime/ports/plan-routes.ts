// Decides what the host's table does: which ports it sends straight to local replicas, and where it looks for outsiders. Pure.

import { ipFamily } from '../../lib/ip.ts'
import { isLoopback } from '../../lib/net.ts'
import type { PortRoute, PortTable } from '../../network/ports/port-route.ts'
import { isWildcard } from '../../spec/service/host-ports.ts'
import type { DesiredPorts } from './desired-ports.ts'
import type { ObservedForwarder } from './forwarder-container.ts'
import type { BoundPort } from './taken-ports.ts'
import { boundPorts } from './taken-ports.ts'

export const planTable = (
  desired: readonly DesiredPorts[],
  forwarders: readonly ObservedForwarder[],
): PortTable => {
  const held = [
    ...forwarders.map(({ container }) => ({
      address: Object.values(container.NetworkSettings?.Networks ?? {})[0]?.IPAddress,
      bound: boundPorts(container),
    })),
    ...desired.map(({ ownAddress, ownPorts }) => ({ address: ownAddress, bound: ownPorts })),
  ]
  return {
    routes: planRoutes(desired, forwarders),
    holders: held.flatMap(toHolder).sort((a, b) => (a.address < b.address ? -1 : 1)),
    networks: desired.flatMap(({ ports, networks = [] }) =>
      ports.every(({ address }) => isLoopback(address)) ? [] : networks,
    ),
  }
}

const toHolder = (held: { address: string | undefined; bound: readonly BoundPort[] }) => {
  const ports = held.bound
    .filter(({ address }) => !isLoopback(address))
    .map(({ protocol, port, target }) => ({ protocol, published: port, target }))
    .sort((a, b) => a.published - b.published || (a.protocol < b.protocol ? -1 : 1))
  return held.address && ports.length > 0 ? { address: held.address, ports } : []
}

/** Only what Docker has given to a forwarder is routed, so the table takes no port from anyone else. */
export const planRoutes = (
  desired: readonly DesiredPorts[],
  forwarders: readonly ObservedForwarder[],
): PortRoute[] =>
  desired.flatMap((service) =>
    routeService(
      service,
      forwarders.filter((forwarder) => forwarder.service === service.service),
    ),
  )

const routeService = (
  { backends: replicas, hasAlternative, hairpins }: DesiredPorts,
  forwarders: readonly ObservedForwarder[],
): PortRoute[] => {
  const candidates = replicas
    .flat()
    .map(({ address, ports }) => ({ address, ports: new Set(ports) }))
  const bound = forwarders
    .flatMap(({ container, run: { protocol } }) =>
      boundPorts(container).map((port) => ({ ...port, protocol })),
    )
    .sort((a, b) => a.port - b.port)
  const routes = new Map<string, PortRoute & { ports: PortRoute['ports'][number][] }>()
  for (const { address: at, protocol, port, target } of bound) {
    const address = at || '0.0.0.0'
    const backends = candidates
      .filter((backend) => ipFamily(backend.address) === ipFamily(address))
      .filter(({ ports }) => ports.has(`${target}/${protocol}`))
      .map((backend) => backend.address)
      .sort()
    // After a restart of the node, a proxy that runs is not known to be ready yet. Its hairpins stay.
    const hasHairpins = hairpins !== undefined && ipFamily(address) === 4
    if (isLoopback(address) || (backends.length === 0 && !hasHairpins)) continue
    const key = [protocol, address, ...backends].join()
    const route = routes.get(key) ?? {
      protocol,
      ...(!isWildcard(address) && { address }),
      ports: [],
      backends,
      hasAlternative,
      ...(hasHairpins && { hairpins }),
    }
    route.ports.push({ published: port, target })
    routes.set(key, route)
  }
  // The engine lists ports in no fixed order, and an equal table must not be set again.
  return [...routes].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, route]) => route)
}
