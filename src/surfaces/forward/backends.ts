import { createHash } from 'node:crypto'
import { joinHostPort } from '../../lib/host-port.ts'
import type { Forwarded, Target } from '../../ways/way.ts'

/** What the forwarder of a node does. */
export type Forwarding = {
  /** Where the kernel hands over what children send to `FORWARD_NET`. */
  port: number
  /** Where what is sent to an address goes on to. */
  ways: readonly Forwarded[]
  /** An address of this node at which other containers reach `port`, too. */
  alsoAt?: string
  /** Ports of this node for forwarders of other nodes, which nobody else can reach there. */
  served?: {
    /** All addresses, by IPv4 alone or with IPv6. */
    host: string
    port: number
    /** Where the ports are. */
    address: string
    ports: readonly number[]
  }
  /** The certificate of the cluster with its key; absent: no other forwarder is reached, or reaches this one. */
  certificate?: string
  /** Forwarders that do not answer, as `address:port`; they get no connections that others can take. */
  silent?: ReadonlySet<string>
}

/** Where connections of one kind go. Its servers change while the forwarder runs, the rest does not. */
export type Backend = {
  name: string
  /** It gets the connections to this address, and port; absent: those from other hosts. */
  to?: { ip: string; port?: number }
  /** Connections wait for a container that is being replaced. `near`: all that may answer do so at once. */
  waits?: 'near' | 'far'
  /** What HAProxy is told of each server, by a name that is made of that. */
  servers: ReadonlyMap<string, string>
}

/** Ends the name by which a forwarder asks another one for a port. */
export const SERVED = '.port.serfnode'

/** Between forwarders: both sides show the certificate of the cluster. */
export const tlsOf = (certificate: string): string =>
  `ssl crt ${certificate} ca-file ${certificate} verify required`

/** A backend for each name, and before it one for each port that has targets of its own. */
export const nameBackends = ({ ways, certificate, silent, served }: Forwarding): Backend[] =>
  ways.flatMap(({ own, targets, ports, service }) => [
    ...[...ports].map(([port, moved]) => ({
      name: `${own}_${port}`,
      to: { ip: own, port },
      servers: serversOf(audible(moved, silent), certificate),
    })),
    {
      name: own,
      to: { ip: own },
      ...(service && { waits: served ? ('far' as const) : ('near' as const) }),
      servers: serversOf(audible(targets, silent), certificate, service ? `-${service.id}` : ''),
    },
    ...(service && served
      ? [
          {
            name: `here-${service.id}`,
            waits: 'near' as const,
            servers: serversOf(service.here, certificate),
          },
        ]
      : []),
  ])

const audible = (
  targets: readonly Target[],
  silent: ReadonlySet<string> = new Set(),
): readonly Target[] => {
  const found = targets.filter(({ ip, port = 0 }) => !silent.has(joinHostPort(ip, port)))
  return found.length > 0 ? found : targets
}

const MOST_WEIGHT = 256

const serversOf = (
  targets: readonly Target[],
  certificate: string | undefined,
  service = '',
): ReadonlyMap<string, string> =>
  new Map(
    targets.flatMap(({ ip, port, isForwarder, weight = 1 }): [string, string][] => {
      const host = ip.includes(':') ? `[${ip}]` : ip
      const place = port === undefined ? host : `${host}:${port}`
      if (!isForwarder) return [named(place)]
      const tls = certificate && `${tlsOf(certificate)} sni dst_port,concat(${service}${SERVED})`
      const share = weight > 1 ? ` weight ${Math.min(weight, MOST_WEIGHT)}` : ''
      return tls ? [named(`${place} ${tls}${share}`)] : []
    }),
  )

const named = (server: string): [string, string] => [
  `s${createHash('sha256').update(server).digest('hex').slice(0, 12)}`,
  server,
]
