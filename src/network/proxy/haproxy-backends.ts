import { createHash } from 'node:crypto'
import { joinHostPort } from '../../lib/net.ts'
import type { Backend, ProxyRoute } from '../endpoints/endpoint.ts'

/** What the forwarder of a node does. */
export type ProxySpec = {
  /** Where the kernel hands over what children send to `FORWARD_NET`. */
  port: number
  /** Where what is sent to an address goes on to. */
  endpoints: readonly ProxyRoute[]
  /** An address of this node at which other containers reach `port`, too. */
  serviceAddress?: string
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
  unreachable?: ReadonlySet<string>
}

/** Where connections of one kind go. Its servers change while the forwarder runs, the rest does not. */
export type HaproxyBackend = {
  name: string
  /** It gets the connections to this address, and port; absent: those from other hosts. */
  to?: { ip: string; port?: number }
  /** Connections wait for a container that is being replaced. `near`: all that may answer do so at once. */
  waits?: 'near' | 'far'
  /** What HAProxy is told of each server, by a name that is made of that. */
  servers: ReadonlyMap<string, string>
}

/** Ends the name by which a forwarder asks another one for a port. */
export const SNI_SUFFIX = '.port.serfnode'

/** Between forwarders: both sides show the certificate of the cluster. */
export const tlsOptions = (certificate: string): string =>
  `ssl crt ${certificate} ca-file ${certificate} verify required`

/** A backend for each name, and before it one for each port that has targets of its own. */
export const toHaproxyBackends = ({
  endpoints,
  certificate,
  unreachable,
  served,
}: ProxySpec): HaproxyBackend[] =>
  endpoints.flatMap(({ virtualAddress, backends, ports, service }) => [
    ...[...ports].map(([port, moved]) => ({
      name: `${virtualAddress}_${port}`,
      to: { ip: virtualAddress, port },
      servers: serversOf(audible(moved, unreachable), certificate),
    })),
    {
      name: virtualAddress,
      to: { ip: virtualAddress },
      ...(service && { waits: served ? ('far' as const) : ('near' as const) }),
      servers: serversOf(
        audible(backends, unreachable),
        certificate,
        service ? `-${service.id}` : '',
      ),
    },
    ...(service && served
      ? [
          {
            name: `here-${service.id}`,
            waits: 'near' as const,
            servers: serversOf(service.localBackends, certificate),
          },
        ]
      : []),
  ])

const audible = (
  backends: readonly Backend[],
  unreachable: ReadonlySet<string> = new Set(),
): readonly Backend[] => {
  const found = backends.filter(({ ip, port = 0 }) => !unreachable.has(joinHostPort(ip, port)))
  return found.length > 0 ? found : backends
}

const MOST_WEIGHT = 256

const serversOf = (
  backends: readonly Backend[],
  certificate: string | undefined,
  service = '',
): ReadonlyMap<string, string> =>
  new Map(
    backends.flatMap(({ ip, port, isRemoteProxy, weight = 1 }): [string, string][] => {
      const host = ip.includes(':') ? `[${ip}]` : ip
      const place = port === undefined ? host : `${host}:${port}`
      if (!isRemoteProxy) return [named(place)]
      const tls =
        certificate && `${tlsOptions(certificate)} sni dst_port,concat(${service}${SNI_SUFFIX})`
      const share = weight > 1 ? ` weight ${Math.min(weight, MOST_WEIGHT)}` : ''
      return tls ? [named(`${place} ${tls}${share}`)] : []
    }),
  )

const named = (server: string): [string, string] => [
  `s${createHash('sha256').update(server).digest('hex').slice(0, 12)}`,
  server,
]
