// How the proxy connects to a service. Each route has two backends, and the server of both is the
// router, which chooses a replica for each connection.
//
// A connection that is kept would stick to a draining replica, so `pooled` reuses one only within the
// second that opened it. `fresh` is for requests that must not be sent twice.
import { stableHash } from '../../lib/hash.ts'
import type { ProxiedRoute } from './check-input.ts'

export const BACKEND_KINDS = ['pooled', 'fresh'] as const

type BackendKind = (typeof BACKEND_KINDS)[number]

/** Gives up within 3 s. Each attempt outlasts the second after which the router tries another replica. */
export const FAIL_FAST = ['timeout connect 1400ms', 'retries 1']

export const BACKEND_DEFAULTS = `defaults pooled from common
  http-reuse always
  retry-on conn-failure empty-response
  ${FAIL_FAST.join('\n  ')}
defaults fresh from common
  http-reuse never
  option http-server-close
  retries 20`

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

export const renderServers = (route: ProxiedRoute, kind: BackendKind): string[] => {
  const { address, port, protocol, sticky, replicas = [] } = route
  if (!address) return []
  // Without a pool, a connection with HTTP/2 would last as long as the visitor's.
  const isPooled = kind === 'pooled' || protocol !== undefined
  // A connection with TLS belongs to the name in its handshake.
  const poolName = protocol === 'https' ? 'date,concat(,txn.name)' : 'date'
  const options = [
    ...(isPooled ? [`pool-conn-name ${poolName} pool-low-conn 256 pool-purge-delay 1s`] : []),
    ...(protocol ? [PROTOCOL_OPTIONS[protocol]] : []),
    SILENCE_LIMITS[kind],
  ].join(' ')
  const servers =
    sticky && replicas.length > 0
      ? replicas.map(
          ({ slot, address: own }) =>
            `server ${slot} ${own}:${port} cookie ${slot} ${REPLICA_OPTIONS} ${options}`,
        )
      : [`server router ${address}:${port} ${options}`]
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
