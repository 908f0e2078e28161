// How the proxy connects to a service. Each route has two backends, and the server of both is the
// router, which chooses a replica for each connection.
//
// A connection that is kept would stick to a draining replica, so `pooled` reuses one only within the
// second that opened it. `fresh` is for requests that must not be sent twice.
import { stableHash } from '../../lib/hash.ts'
import type { ProxiedRoute } from './check-input.ts'
import { outageServer } from './outage-pages.ts'

export const BACKEND_KINDS = ['pooled', 'fresh'] as const

type BackendKind = (typeof BACKEND_KINDS)[number]

/**
 * Gives up within 3 s. Each of two attempts outlasts the second after which the router tries another replica.
 * The last retry goes to the server of the outage page.
 */
export const FAIL_FAST = ['timeout connect 1400ms', 'retries 2']

export const BACKEND_DEFAULTS = `defaults pooled from common
  http-reuse always
  retry-on conn-failure empty-response
  ${FAIL_FAST.join('\n  ')}
defaults fresh from common
  http-reuse never
  option http-server-close
  retries 21`

// `tcp-ut` replaces the count of keepalive probes. In 7 s there are five, so a lost one cuts nothing.
// It also ends an upload that is not read.
const SILENCE_LIMITS = { pooled: 'tcp-ut 7s', fresh: 'tcp-ut 60s' }

/** A container's certificate is self-signed, and the way to it is a bridge or the encrypted tunnel. */
const PROTOCOL_OPTIONS = {
  https: 'ssl verify none alpn h2,http/1.1 sni var(txn.name)',
  h2c: 'proto h2 ws h1',
}

/** Checks a replica only after a failed connection, and until it answers again. */
const REPLICA_OPTIONS =
  'weight 16 check inter 24d fastinter 100ms downinter 500ms rise 1 fall 2 observe layer4 error-limit 1 on-error fail-check'

const poolOptions = ({ protocol }: ProxiedRoute, kind: BackendKind): string[] => {
  // A connection with TLS belongs to the name in its handshake.
  const name = protocol === 'https' ? 'date,concat(,txn.name)' : 'date'
  if (kind === 'pooled') return [`pool-conn-name ${name} pool-low-conn 256 pool-purge-delay 1s`]
  // With HTTP/2, `http-reuse never` would keep a connection for each visitor. If a kept one breaks,
  // HAProxy tells the client that the app has not seen the request, and the client repeats it.
  return protocol ? ['pool-conn-name uuid pool-max-conn 0'] : []
}

export const renderServers = (route: ProxiedRoute, kind: BackendKind): string[] => {
  const { address, port, protocol, sticky, replicas = [] } = route
  if (!address) return []
  const options = [
    ...poolOptions(route, kind),
    ...(protocol ? [PROTOCOL_OPTIONS[protocol]] : []),
    SILENCE_LIMITS[kind],
  ].join(' ')
  const toReplica = ({ slot, address: own }: (typeof replicas)[number]): string =>
    `server ${slot} ${own}:${port} cookie ${slot} ${REPLICA_OPTIONS} ${options}`
  const outage = outageServer(route.outage_page)
  const servers =
    sticky && replicas.length > 0
      ? [...replicas.map(toReplica), `${outage} backup`]
      : [
          `server router ${address}:${port} ${options}`,
          'use-server router if TRUE',
          outage,
          'option redispatch -1',
        ]
  return [...(protocol ? ['http-reuse always'] : []), ...servers]
}

/**
 * The cookie names a replica's slot, which is the same on all hosts. A client that keeps no cookie stays by
 * its address. A browser's first page is placed at random, so that an office does not share one replica.
 */
export const stickyRules = ({ owner, scheme }: ProxiedRoute): string[] => [
  `cookie serfnode-${stableHash(owner ?? '').slice(0, 8)} insert indirect nocache httponly${scheme === 'https' ? ' secure' : ''} attr SameSite=Lax`,
  'http-request set-var(txn.sticky_key) var(req.visitor),concat()',
  'http-request set-var(txn.sticky_key) uuid if { req.hdr(sec-fetch-mode) -m str navigate }',
  'balance hash var(txn.sticky_key)',
  'hash-type consistent',
  'option redispatch 1',
]
