import type { PortMap } from '../../../drivers/docker/container-types.ts'
import { findHostBindings, type HostBinding } from '../published-ports.ts'

/** A port of the node for other hosts; `host` absent: any free one of the host. */
export type RequestedPort = {
  container: number
  protocol: 'tcp' | 'udp'
  host?: number
  /** The host's address to bind; absent: all. */
  address?: string
}

/** A port that a relay publishes. */
export type RelayPort = RequestedPort & {
  use: 'gossip' | 'peer' | 'forwarder' | 'service'
  /** The user chose the host's port: no other will do. */
  fixed?: boolean
}

/** Whether a TCP port is not published under its own number, so that other hosts need the forwarder for it. */
export const needsProxyPort = (
  ports: readonly Pick<RequestedPort, 'container' | 'protocol'>[],
  published: PortMap,
): boolean =>
  ports.some(
    ({ container, protocol }) =>
      protocol === 'tcp' &&
      !findHostBindings(published, `${container}/tcp`).some(({ port }) => port === container),
  )

/** What has to be reached from other hosts, and is published nowhere. */
export const findUnpublishedPorts = (
  {
    given,
    listen,
    ports,
  }: {
    given: { serf_port?: number }
    listen: { gossip: number; peer?: number; forwarder?: number }
    ports: readonly RequestedPort[]
  },
  {
    gossip,
    peer,
    forwarder,
    published,
  }: { [K in 'gossip' | 'peer' | 'forwarder']: HostBinding | undefined } & { published: PortMap },
): RelayPort[] => {
  const missing: RelayPort[] = []
  if (!gossip) {
    const fixed = given.serf_port === undefined ? {} : { host: given.serf_port, fixed: true }
    for (const protocol of ['tcp', 'udp'] as const) {
      missing.push({ use: 'gossip', container: listen.gossip, protocol, ...fixed })
    }
  }
  if (!peer && listen.peer !== undefined) {
    missing.push({ use: 'peer', container: listen.peer, protocol: 'tcp' })
  }
  if (!forwarder && listen.forwarder !== undefined) {
    missing.push({ use: 'forwarder', container: listen.forwarder, protocol: 'tcp' })
  }
  const known = new Set<string>()
  for (const port of ports) {
    const key = `${port.container}/${port.protocol}`
    // Whatever the user published it at, on loopback too, is what he wants.
    if (known.has(key) || (published[key] ?? []).length > 0) continue
    known.add(key)
    missing.push({ use: 'service', ...port })
  }
  return missing
}

/**
 * The same ports with a number of the host for each that has to be told before it is published:
 * gossip and the channel get the first free one from their own on. What is `taken` is given to
 * nobody: a service then gets any free port of the host.
 */
export const assignHostPorts = (
  ports: readonly RelayPort[],
  taken: ReadonlySet<number>,
): RelayPort[] => {
  const used = new Set(taken)
  const isWish = ({ fixed, use, host }: RelayPort) => fixed || (use === 'service' && host)
  for (const port of ports) if (isWish(port) && port.host !== undefined) used.add(port.host)
  const chosen = new Map<string, number>()
  return ports.map((port) => {
    if (port.fixed) return port
    if (port.use === 'service') {
      if (port.host === undefined || !taken.has(port.host)) return port
      const { host: _, ...any } = port
      return any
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
