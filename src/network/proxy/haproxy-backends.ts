import { createHash } from 'node:crypto'
import { joinHostPort } from '../../lib/net.ts'
import type { Backend, ProxyRoute } from '../endpoints/endpoint.ts'

/** The desired behaviour of a node's proxy. */
export type ProxySpec = {
  /** The port to which the kernel redirects connections to `VIRTUAL_SUBNET`. */
  port: number
  /** HAProxy inherits the socket of `port`, from a script that waits for the first connection. */
  isSocketActivated?: boolean
  endpoints: readonly ProxyRoute[]
  /** On a host: the backend of each replica that other nodes may request, by its id. */
  replicas?: ReadonlyMap<string, readonly Backend[]> | undefined
  /** An address of this node at which other containers also reach `port`. */
  serviceAddress?: string
  /** Unpublished ports of this node, served to the proxies of other nodes. */
  served?: {
    /** The wildcard address to bind: IPv4 only, or dual-stack. */
    host: string
    port: number
    /** The address on which `ports` listen. */
    address: string
    ports: readonly number[]
    /** On a host: the agent's socket for the TCP fallback of the tunnel. */
    tunnelSocket?: string
    /** Only the nodes of this engine reach it, so no other host has replicas. */
    isEngineOnly?: boolean
  }
  /**
   * The path of the cluster's certificate and key. Without it there is no traffic between proxies.
   */
  certificate?: string
  /** Changes with the content of that file, which HAProxy reads only when it reloads. */
  certificateId?: string
  /** Remote proxies that do not answer, as `address:port`. They are used only as a last resort. */
  unreachable?: ReadonlySet<string>
}

/** A `backend` section. Only its servers can change without a reload. */
export type HaproxyBackend = {
  name: string
  /** The destination that selects it; absent if it serves connections from other hosts. */
  to?: { ip: string; port?: number }
  /** Connections wait for a container that is being replaced. `local` servers answer at once. */
  waits?: 'local' | 'remote'
  /** The arguments of each `server` line, by a name that is derived from them. */
  servers: ReadonlyMap<string, string>
}

/** The suffix of the SNI by which a proxy requests a port from another. */
export const SNI_SUFFIX = '.port.serfnode'
export const TUNNEL_SNI = `tunnel${SNI_SUFFIX}`

/** Mutual TLS between proxies: both present the cluster's certificate. */
export const tlsOptions = (certificate: string): string =>
  `ssl crt ${certificate} ca-file ${certificate} verify required`

/** One backend per name, preceded by one for each port that has its own backends. */
export const toHaproxyBackends = (spec: ProxySpec): HaproxyBackend[] => [
  ...toNameBackends(spec),
  ...[...((spec.served && spec.replicas) ?? [])].map(([id, backends]) => ({
    name: `here-${id}`,
    servers: toServers(backends, spec.certificate),
  })),
]

const toNameBackends = ({
  endpoints,
  certificate,
  unreachable,
  served,
}: ProxySpec): HaproxyBackend[] =>
  endpoints.flatMap(({ virtualAddress, backends, ports, service }) => [
    ...[...ports].map(([port, portBackends]) => ({
      name: `${virtualAddress}_${port}`,
      to: { ip: virtualAddress, port },
      servers: toServers(preferReachable(portBackends, unreachable), certificate),
    })),
    {
      name: virtualAddress,
      to: { ip: virtualAddress },
      ...(service && {
        waits:
          service.isRemote || (served && !served.isEngineOnly)
            ? ('remote' as const)
            : ('local' as const),
      }),
      servers: toServers(
        preferReachable(backends, unreachable),
        certificate,
        service ? `-${service.id}` : '',
      ),
    },
    ...(service?.localBackends && served
      ? [
          {
            name: `here-${service.id}`,
            waits: 'local' as const,
            servers: toServers(service.localBackends, certificate),
          },
        ]
      : []),
  ])

const preferReachable = (
  backends: readonly Backend[],
  unreachable: ReadonlySet<string> = new Set(),
): readonly Backend[] => {
  const reachable = backends.filter(({ ip, port = 0 }) => !unreachable.has(joinHostPort(ip, port)))
  return reachable.length > 0 ? reachable : backends
}

const MAX_WEIGHT = 256

const toServers = (
  backends: readonly Backend[],
  certificate: string | undefined,
  sniInfix = '',
): ReadonlyMap<string, string> =>
  new Map(
    backends.flatMap(({ ip, port, isRemoteProxy, weight = 1 }): [string, string][] => {
      const host = ip.includes(':') ? `[${ip}]` : ip
      const address = port === undefined ? host : `${host}:${port}`
      if (!isRemoteProxy) return [withServerName(address)]
      const tls =
        certificate && `${tlsOptions(certificate)} sni dst_port,concat(${sniInfix}${SNI_SUFFIX})`
      const weightOption = weight > 1 ? ` weight ${Math.min(weight, MAX_WEIGHT)}` : ''
      return tls ? [withServerName(`${address} ${tls}${weightOption}`)] : []
    }),
  )

const withServerName = (server: string): [string, string] => [
  `s${createHash('sha256').update(server).digest('hex').slice(0, 12)}`,
  server,
]

export type HostServiceRoutes = Pick<ProxySpec, 'endpoints' | 'replicas'> & {
  address: string
  isNeeded: boolean
}
