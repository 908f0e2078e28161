import type { PortMap } from '../../../drivers/docker/container-types.ts'
import type { ChildPort } from '../../../spec/types.ts'
import { findHostBindings, type HostBinding } from '../published-ports.ts'

/** A port that a relay publishes. Saved on disk, where the proxy is called `forwarder`. */
export type RelayPort = ChildPort & {
  use: 'gossip' | 'peer' | 'forwarder' | 'service'
  /** The host port must be exactly `host`. */
  fixed?: boolean
}

/**
 * Whether any TCP port is not published under its own number, so that other hosts need the proxy.
 */
export const needsProxyPort = (
  ports: readonly Pick<ChildPort, 'container' | 'protocol'>[],
  published: PortMap,
): boolean =>
  ports.some(
    ({ container, protocol }) =>
      protocol === 'tcp' &&
      !findHostBindings(published, `${container}/tcp`).some(({ port }) => port === container),
  )

/** The ports that other hosts must reach, and that nothing publishes yet. */
export const findUnpublishedPorts = (
  {
    configured,
    listen,
    ports,
  }: {
    configured: { serf_port?: number }
    listen: { gossip: number; peer?: number; proxy?: number }
    ports: readonly ChildPort[]
  },
  {
    gossip,
    peer,
    proxy,
    published,
  }: { [K in 'gossip' | 'peer' | 'proxy']: HostBinding | undefined } & { published: PortMap },
): RelayPort[] => {
  const missing: RelayPort[] = []
  if (!gossip) {
    const fixed =
      configured.serf_port === undefined ? {} : { host: configured.serf_port, fixed: true }
    for (const protocol of ['tcp', 'udp'] as const) {
      missing.push({ use: 'gossip', container: listen.gossip, protocol, ...fixed })
    }
  }
  if (!peer && listen.peer !== undefined) {
    missing.push({ use: 'peer', container: listen.peer, protocol: 'tcp' })
  }
  if (!proxy && listen.proxy !== undefined) {
    missing.push({ use: 'forwarder', container: listen.proxy, protocol: 'tcp' })
  }
  const seen = new Set<string>()
  for (const port of ports) {
    const key = `${port.container}/${port.protocol}`
    // Respect any binding that the user chose, even one on loopback.
    if (seen.has(key) || (published[key] ?? []).length > 0) continue
    seen.add(key)
    missing.push({ use: 'service', ...port })
  }
  return missing
}

/**
 * Assigns a host port to each port that must be advertised before it is published: the first free
 * number from its own upwards. A service whose requested port is `taken` gets any free port instead.
 */
export const assignHostPorts = (
  ports: readonly RelayPort[],
  taken: ReadonlySet<number>,
): RelayPort[] => {
  const used = new Set(taken)
  const isRequested = ({ fixed, use, host }: RelayPort) => fixed || (use === 'service' && host)
  for (const port of ports) if (isRequested(port) && port.host !== undefined) used.add(port.host)
  const chosen = new Map<string, number>()
  return ports.map((port) => {
    if (port.fixed) return port
    if (port.use === 'service') {
      if (port.host === undefined || !taken.has(port.host)) return port
      const { host: _, ...unassigned } = port
      return unassigned
    }
    const host = chosen.get(port.use) ?? firstFree(port.container, used)
    chosen.set(port.use, host)
    used.add(host)
    return { ...port, host }
  })
}

const firstFree = (from: number, used: ReadonlySet<number>): number => {
  let port = from
  while (used.has(port) && port < 65_535) port++
  return port
}
