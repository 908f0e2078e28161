import type { PortMap } from '../../drivers/docker/container-types.ts'
import { findReachableBindings } from '../../drivers/docker/port-bindings.ts'

/** Where a port of the container is found on its host; `ip` absent: at every address of it. */
export type HostBinding = { port: number; ip?: string }

const EVERYWHERE = new Set(['', '0.0.0.0', '::'])

/**
 * Where other hosts find the port `key`, such as `80/tcp`; none when it is on loopback only. By IPv6 only
 * when it is not published for IPv4, as the address of a host is one of IPv4 unless the user says otherwise.
 */
export const findHostBindings = (published: PortMap, key: string): HostBinding[] => {
  const ofIPv4 = findReachableBindings(published[key], '0.0.0.0')
  const bindings = ofIPv4.length > 0 ? ofIPv4 : findReachableBindings(published[key], '::')
  return bindings.map(({ HostIp = '', HostPort }) => ({
    port: Number(HostPort),
    ...(EVERYWHERE.has(HostIp) ? {} : { ip: HostIp }),
  }))
}

/** `ports` without those that the image only exposes. */
export const boundPorts = (ports: PortMap): PortMap =>
  Object.fromEntries(Object.entries(ports).filter(([, bindings]) => (bindings ?? []).length > 0))

/**
 * Where other hosts find gossip, which is at `port` in the container: the same number over TCP and
 * UDP, as Serf tells only one.
 */
export const findGossipBinding = (published: PortMap, port: number): HostBinding | undefined => {
  const udp = findHostBindings(published, `${port}/udp`)
  return findHostBindings(published, `${port}/tcp`).find((tcp) =>
    udp.some((each) => each.port === tcp.port && each.ip === tcp.ip),
  )
}

/** Whether gossip is published at one address of the host, and that is told. */
export const isGossipBoundToAddress = (
  { bind_port, serf_ip }: { bind_port: number; serf_ip: string },
  published: PortMap = {},
): boolean => findGossipBinding(published, bind_port)?.ip === serf_ip
