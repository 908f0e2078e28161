// How the proxy connects to a service. Each route has a backend of each kind, whose server is the
// router, which chooses a replica for each connection.
//
// A connection that is kept would stick to a draining replica, so `pooled` reuses one only within the
// second that opened it. `fresh` is for requests that must not be sent twice.
// `assets` is like `pooled`, but looks in each release for a file that a page of another has named.
import { stableHash } from '../../lib/hash.ts'
import type { ProxiedRoute } from './check-input.ts'
import { outageServer } from './outage-pages.ts'

export const BACKEND_KINDS = ['pooled', 'fresh', 'assets'] as const

export type BackendKind = (typeof BACKEND_KINDS)[number]

/**
 * Gives up within 3 s. Each of two attempts outlasts the second after which the router tries another replica.
 * The last retry goes to the server of the outage page.
 */
export const FAIL_FAST = ['timeout connect 1400ms', 'retries 2']

export const BACKEND_DEFAULTS = `defaults pooled from common
  http-reuse always
  retry-on conn-failure empty-response
  ${FAIL_FAST.join('\n  ')}
defaults assets from common
  http-reuse always
  retry-on conn-failure empty-response 404
  ${FAIL_FAST.join('\n  ')}
  balance first
  option redispatch 1

defaults fresh from common
  http-reuse never
  option http-server-close
  retries 21`

// `tcp-ut` replaces the count of keepalive probes. In 7 s there are five, so a lost one cuts nothing.
// It also ends an upload that is not read.
const SILENCE_LIMITS = { pooled: 'tcp-ut 7s', assets: 'tcp-ut 7s', fresh: 'tcp-ut 60s' }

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
  if (kind !== 'fresh') return [`pool-conn-name ${name} pool-low-conn 256 pool-purge-delay 1s`]
  // With HTTP/2, `http-reuse never` would keep a connection for each visitor. If a kept one breaks,
  // HAProxy tells the client that the app has not seen the request, and the client repeats it.
  return protocol ? ['pool-conn-name uuid pool-max-conn 0'] : []
}

const ASSET_SUFFIXES =
  'css js mjs map wasm json woff woff2 ttf otf eot svg png jpg jpeg gif webp avif ico webmanifest'

export const IS_ASSET = `{ path_end -i ${ASSET_SUFFIXES.replace(/\w+/g, '.$&')} }`

export const renderServers = (route: ProxiedRoute): Partial<Record<BackendKind, string[]>> => {
  const { address, releases, protocol } = route
  if (!address) return {}
  const reuse = protocol ? ['http-reuse always'] : []
  return {
    pooled: [...reuse, ...renderPageServers(route, 'pooled')],
    fresh: [...reuse, ...renderPageServers(route, 'fresh')],
    ...(releases && { assets: renderAssetServers(route, releases) }),
  }
}

const toServer = (route: ProxiedRoute, kind: BackendKind, name: string, at: string | undefined) =>
  [
    `server ${name} ${at}:${route.port}`,
    ...poolOptions(route, kind),
    ...(route.protocol ? [PROTOCOL_OPTIONS[route.protocol]] : []),
    SILENCE_LIMITS[kind],
  ].join(' ')

const renderPageServers = (route: ProxiedRoute, kind: BackendKind): string[] => {
  const { address, sticky, replicas = [] } = route
  const outage = outageServer(route.outage_page)
  if (!sticky || replicas.length === 0)
    return [
      toServer(route, kind, 'router', address),
      'use-server router if TRUE',
      outage,
      'option redispatch -1',
    ]
  return [
    ...stickyRules(route),
    ...replicas.map(
      ({ slot, address: own }) =>
        `${toServer(route, kind, slot, own)} cookie ${slot} ${REPLICA_OPTIONS}`,
    ),
    `${outage} backup`,
  ]
}

/**
 * The first attempt goes where a page would. Each further one takes the first server with a weight that has not
 * just failed. Outside of an update, the router refuses `outdated` at once.
 */
const renderAssetServers = (
  route: ProxiedRoute,
  releases: NonNullable<ProxiedRoute['releases']>,
): string[] => {
  const own = route.sticky ? (route.replicas ?? []) : []
  return [
    ...(own.length > 0 ? [`cookie ${cookieName(route)} insert indirect postonly`] : []),
    ...own.flatMap(({ slot, address }) => [
      `${toServer(route, 'assets', slot, address)} cookie ${slot} weight 0`,
      `use-server ${slot} if { req.cook(${cookieName(route)}) -m str ${slot} }`,
    ]),
    `${toServer(route, 'assets', 'router', route.address)} weight 0`,
    'use-server router if TRUE',
    toServer(route, 'assets', 'outdated', releases.outdated),
    toServer(route, 'assets', 'current', releases.current),
  ]
}

const cookieName = ({ owner }: ProxiedRoute): string =>
  `serfnode-${stableHash(owner ?? '').slice(0, 8)}`

/**
 * The cookie names a replica's slot, which is the same on all hosts. A client that keeps no cookie stays by
 * its address. A browser's first page is placed at random, so that an office does not share one replica.
 *
 * A visitor who returns from another site by a POST sends only a cookie with `SameSite=None`, which needs HTTPS.
 * Over HTTP, that request at least gets no new cookie.
 */
const stickyRules = (route: ProxiedRoute): string[] => [
  `cookie ${cookieName(route)} insert indirect nocache httponly ${route.scheme === 'https' ? 'secure attr SameSite=None' : 'attr SameSite=Lax'}`,
  ...(route.scheme === 'https'
    ? []
    : [
        `ignore-persist if METH_POST { req.hdr(origin) -m found } !{ req.cook(${cookieName(route)}) -m found }`,
      ]),
  'http-request set-var(txn.sticky_key) var(req.visitor),concat()',
  'http-request set-var(txn.sticky_key) uuid if { req.hdr(sec-fetch-mode) -m str navigate }',
  'balance hash var(txn.sticky_key)',
  'hash-type consistent',
  'option redispatch 1',
]
