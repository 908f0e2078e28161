// Which ports of its hosts a service takes, and when two such ports exclude each other.
import { ipFamily, isAddress, normalizeIp } from '../../lib/ip.ts'
import type { PublishedPort } from './networking.ts'
import type { ServiceSpec } from './service-spec.ts'

/** A port of a host. Without an address it is taken on all addresses of both families. */
export type HostPort = { port: number; protocol: string; address?: string | undefined }

/** The option of a network that is the default `host_ip` of the ports that are published on it. */
export const HOST_BINDING_OPTION = 'com.docker.network.bridge.host_binding_ipv4'

/** Docker publishes a container's ports only on a bridge that leads outside. */
export const canPublish = ({
  networking,
  host,
}: Pick<ServiceSpec, 'networking' | 'host'>): boolean =>
  networking?.attachments.length
    ? networking.attachments.some(({ network }) => !network.internal && network.driver === 'bridge')
    : host.NetworkMode !== 'host' && host.NetworkMode !== 'none'

/** The ports that are open on every host for a service on cluster networks. */
export const clusterPorts = (spec: ServiceSpec): readonly PublishedPort[] =>
  canPublish(spec) ? (spec.networking?.ports ?? []) : []

/** Undefined if Docker chooses the number. */
export const fixedPort = (published: string | undefined): number | undefined =>
  /^[1-9]\d*$/.test(published ?? '') ? Number(published) : undefined

/** The host port of a mapping, unless Docker chooses it. */
export const toHostPorts = ({
  published,
  protocol = 'tcp',
  address,
}: {
  published?: string | undefined
  protocol?: string | undefined
  address?: string | undefined
}): HostPort[] => {
  const port = fixedPort(published)
  return port === undefined ? [] : [{ port, protocol, ...(address && { address }) }]
}

/** The fixed host ports in a container's `PortBindings`. */
export const boundHostPorts = (bindings: ServiceSpec['host']['PortBindings']): HostPort[] =>
  Object.entries(bindings ?? {}).flatMap(([name, list]) =>
    (list ?? []).flatMap(({ HostIp, HostPort }) =>
      toHostPorts({ published: HostPort, protocol: name.split('/')[1], address: HostIp }),
    ),
  )

/** The fixed ports that a service takes on every host. */
export const portsOnEveryHost = (spec: ServiceSpec): HostPort[] =>
  (spec.networking ? clusterPorts(spec) : spec.ports).flatMap(toHostPorts)

/** The fixed ports that a service takes only on the host of its container. */
export const portsOnOwnHost = (spec: ServiceSpec): HostPort[] =>
  canPublish(spec) ? boundHostPorts(spec.host.PortBindings) : []

export const isWildcard = (address: string): boolean =>
  isAddress(address) && ['0.0.0.0', '::'].includes(normalizeIp(address))

export const portsCollide = (a: HostPort, b: HostPort): boolean =>
  a.port === b.port && a.protocol === b.protocol && addressesCollide(a.address, b.address)

const addressesCollide = (a: string | undefined, b: string | undefined): boolean => {
  if (!a || !b || !isAddress(a) || !isAddress(b)) return true
  if (ipFamily(a) !== ipFamily(b)) return false
  return isWildcard(a) || isWildcard(b) || normalizeIp(a) === normalizeIp(b)
}

/** `8080`, `53/udp`, `127.0.0.1:8080` or `[::1]:8080`. */
export const formatHostPort = ({ port, protocol, address }: HostPort): string => {
  const host = address && (ipFamily(address) === 6 ? `[${address}]:` : `${address}:`)
  return `${host ?? ''}${port}${protocol === 'tcp' ? '' : `/${protocol}`}`
}
