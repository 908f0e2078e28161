import type { PortBinding, PortMap } from '../../drivers/docker/container-types.ts'
import { isLoopback } from '../../lib/net.ts'
import { clusterPorts, isWildcard } from '../../spec/service/host-ports.ts'
import type { PublishedPort } from '../../spec/service/networking.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'

/**
 * Replica 1 of a `direct` service has the host's ports itself, as under Compose. It cannot if one
 * has a `host_ip` that its host may lack.
 */
export const publishesItself = ({ networking }: ServiceSpec, number: number): boolean =>
  networking?.addressing === 'direct' &&
  number === 1 &&
  networking.ports.every(({ address }) => !address || isLoopback(address) || isWildcard(address))

/**
 * The `PortBindings` of a replica for `networking.ports`. Docker's firewall lets a connection from
 * outside reach only a published port, so a replica that gets its connections from the host's port
 * table publishes each port on the loopback.
 */
export const replicaPortBindings = (spec: ServiceSpec, number: number): PortMap => {
  if (publishesItself(spec, number)) return toPortBindings(spec.networking?.ports ?? [])
  const hasIpv6 = spec.networking?.attachments.some(
    ({ network }) => network.enable_ipv6 && !network.internal,
  )
  const bindings = ['127.0.0.1', ...(hasIpv6 ? ['::1'] : [])].map((HostIp) => ({
    HostIp,
    HostPort: '',
  }))
  const external = clusterPorts(spec).filter(({ address }) => !isLoopback(address))
  return Object.fromEntries(external.map((port) => [containerPort(port), bindings]))
}

export const toPortBindings = (ports: readonly PublishedPort[]): PortMap => {
  const bindings: Record<string, PortBinding[]> = {}
  for (const port of ports) {
    const binding = { HostIp: port.address ?? '', HostPort: port.published ?? '' }
    bindings[containerPort(port)] = [...(bindings[containerPort(port)] ?? []), binding]
  }
  return bindings
}

/** Docker's name for a port of a container: `80/tcp`. */
export const containerPort = ({
  target,
  protocol,
}: Pick<PublishedPort, 'target' | 'protocol'>): string => `${target}/${protocol}`
