import type { PortMap } from '../../drivers/docker/container-types.ts'
import { findReachableBindings } from '../../drivers/docker/port-bindings.ts'

/** Where a container port is published on the host. Without `ip`, on all addresses. */
export type HostBinding = { port: number; ip?: string }

const WILDCARD_ADDRESSES = new Set(['', '0.0.0.0', '::'])

/**
 * Where other hosts reach the port `key`, such as `80/tcp`; nowhere if it is bound to loopback only.
 * IPv6 bindings count only if there is no IPv4 one, since a host advertises IPv4 by default.
 */
export const findHostBindings = (published: PortMap, key: string): HostBinding[] => {
  const ipv4 = findReachableBindings(published[key], '0.0.0.0')
  const bindings = ipv4.length > 0 ? ipv4 : findReachableBindings(published[key], '::')
  return bindings.map(({ HostIp = '', HostPort }) => ({
    port: Number(HostPort),
    ...(WILDCARD_ADDRESSES.has(HostIp) ? {} : { ip: HostIp }),
  }))
}

/** `ports` without those that the image only exposes. */
export const boundPorts = (ports: PortMap): PortMap =>
  Object.fromEntries(Object.entries(ports).filter(([, bindings]) => (bindings ?? []).length > 0))

/**
 * Where other hosts reach gossip. Serf advertises one port, so TCP and UDP must share the number.
 */
export const findGossipBinding = (published: PortMap, port: number): HostBinding | undefined => {
  const udp = findHostBindings(published, `${port}/udp`)
  return findHostBindings(published, `${port}/tcp`).find((tcp) =>
    udp.some((binding) => binding.port === tcp.port && binding.ip === tcp.ip),
  )
}

/** Whether gossip is published on one specific host address, which is the advertised one. */
export const isGossipBoundToAddress = (
  { bind_port, serf_ip }: { bind_port: number; serf_ip: string },
  published: PortMap = {},
): boolean => findGossipBinding(published, bind_port)?.ip === serf_ip
