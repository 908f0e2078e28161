// Renders all files of the proxy as one text, so that they change together. A line `=== NAME` starts a file.
import { countHeaderBytes } from '../../spec/ingress/response-headers.ts'
import { isValidRoute, type ProxiedRoute, routeNames } from './check-input.ts'
import {
  DEFAULT_OUTAGE_PAGE,
  outagePageRules,
  renderOutageFrontend,
  renderPageFiles,
} from './outage-pages.ts'
import type { ProxyInput } from './proxy-input.ts'
import { renderCertificates } from './render-certificates.ts'
import { renderFrontend } from './render-frontend.ts'
import { renderRoutes } from './render-routes.ts'
import { BACKEND_DEFAULTS } from './render-servers.ts'

export const renderProxyBundle = (input: ProxyInput): string => {
  const routes = renderRoutes(input.routes)
  const certificates = renderCertificates(input.certificates, input.settings.defaultCertificate)
  const valid = input.routes.filter(isValidRoute)
  const pages = [
    ...new Set([DEFAULT_OUTAGE_PAGE, ...valid.flatMap((route) => route.outage_page ?? [])]),
  ]
  const files: Record<string, readonly string[]> = {
    'haproxy.cfg': [
      renderGlobal(valid),
      COMMON_DEFAULTS,
      renderFrontend(input, certificates.hasDefault),
      ...pages.map(renderOutageFrontend),
      BACKEND_DEFAULTS,
      ...routes.sections,
    ],
    ...routes.files,
    ...certificates.files,
    ...renderPageFiles(pages),
    // Shows that the bundle is complete.
    end: [],
  }
  const lines = Object.entries(files).flatMap(([name, content]) => [`=== ${name}`, ...content])
  return `${lines.join('\n')}\n`
}

/** What the bundle does not serve, for people. */
export const listRefused = ({ routes, certificates }: ProxyInput): string[] => [
  ...routes
    .filter((route) => !isValidRoute(route))
    .map((route) => {
      const subject = `a route of ${routeNames(route)[0] ?? 'an unknown name'}`
      return route.unknown
        ? `${subject} answers 503, because this host's Serfnode is too old for its ${route.unknown}; upgrade this host`
        : `${subject} is invalid`
    }),
  ...renderCertificates(certificates).refused.map(
    (name) => `the certificate of ${name} is damaged, too weak, or not that of its key`,
  ),
]

/** Added headers must fit into the part of a buffer that is kept free. Each takes 8 bytes besides its text. */
const countReservedBytes = (routes: readonly ProxiedRoute[]): number =>
  Math.max(
    0,
    ...routes.map(
      ({ response_headers: headers = {} }) =>
        countHeaderBytes(headers) + 8 * Object.keys(headers).length,
    ),
  )

const renderGlobal = (
  routes: readonly ProxiedRoute[],
  reserved = countReservedBytes(routes),
): string => `global
  maxconn 10000
  no strict-limits
  nbthread "$THREADS"
  stats socket "$CONTROL_SOCKET" mode 600 level admin expose-fd listeners
  stats timeout 1m
  # After a reload the old process stays for its connections, such as WebSockets.
  hard-stop-after 4h
  # For large cookies.
  tune.bufsize ${32_768 + reserved}
  tune.maxrewrite ${1_024 + reserved}
  # The replicas of a sticky route are checked at the start.
  max-spread-checks 1ms
  # An upload sends one window in a round trip. The default, 64 KB, allows 10 Mbit/s at 50 ms.
  tune.h2.fe.initial-window-size 1048576
  tune.pattern.cache-size 0
  # Most clients resume with a ticket, which needs no cache.
  tune.ssl.cachesize 1000
  # Or the unused HTTP client would load all root certificates.
  httpclient.ssl.verify none
  ssl-load-extra-files none
  ssl-default-bind-options ssl-min-ver TLSv1.2
  ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20
  h2-workaround-bogus-websocket-clients`

const COMMON_DEFAULTS = `defaults common
  mode http
  ${outagePageRules(DEFAULT_OUTAGE_PAGE).join('\n  ')}
  timeout connect 4s
  timeout client-hs 30s
  timeout http-request 30s
  # Longer than the minute after which most load balancers close an idle connection.
  timeout http-keep-alive 75s
  timeout client 1h
  timeout client-fin 30s
  timeout server 1h
  timeout tunnel 24h
  option idle-close-on-response
  # A visitor who has lost the network would keep a WebSocket for a day.
  option clitcpka
  clitcpka-idle 30s
  clitcpka-intvl 10s
  clitcpka-cnt 6
  option srvtcpka
  srvtcpka-idle 2s
  srvtcpka-intvl 1s`
