// The rules that every request passes. They leave these variables for the backends: `name`, `visitor`,
// `is_hidden`, `is_inside`, `scheme`, and for redirects `http_port` and `https_port` (`:8443`, or unset).

import { isIPv4 } from 'node:net'
import { isGuarded } from '../../spec/ingress/routes.ts'
import { HEALTH_PATH } from '../../spec/ingress/system-project.ts'
import { INSIDE_RANGES, STAND_IN_RANGE } from '../ports/outsiders.ts'
import { isValidRange, isValidThumbprint } from './check-input.ts'
import { answer } from './haproxy-syntax.ts'
import { PROXY_PORTS } from './proxy-command.ts'
import type { ProxyInput } from './proxy-input.ts'
import { LOG_SETTINGS, LOGGED_NAME_RULES, SKIP_LOG_RULE } from './render-access-log.ts'
import { IS_ASSET } from './render-servers.ts'

type ProxySettings = ProxyInput['settings']

export const renderFrontend = (input: ProxyInput, hasDefaultCertificate: boolean): string => {
  const ifLogged = (...lines: string[]): string[] =>
    input.routes.some(({ access_log }) => access_log) ? lines : []
  return [
    'frontend visitors from common',
    ...binds(input.settings, hasDefaultCertificate),
    ...ifLogged(...LOG_SETTINGS),
    ...connectionRules(input),
    ...ifLogged(SKIP_LOG_RULE),
    ...visitorRules(input.settings),
    `${answer(200, 'ok')} if { path ${HEALTH_PATH} }`,
    ...nameRules(),
    ...ifLogged(...LOGGED_NAME_RULES),
    ...challengeRules(input.thumbprint),
    ...lookUp('route', 'path', 'routes.map'),
    `${notFound()} unless { var(req.route) -m found }`,
    dotSegmentRule(),
    ...(input.routes.some(isGuarded) ? guardedPathRules() : []),
    ...redirectPortRules(input.settings),
    ...HEADER_RULES,
    // From here on, the route decides.
    ...ifLogged(SKIP_LOG_RULE),
    `use_backend %[var(req.route),field(1,:)]-assets if { method GET HEAD } !{ req.hdr(upgrade) -m found } { var(req.route),field(3,:) -m str assets } ${IS_ASSET}`,
    'use_backend %[var(req.route),field(1,:)]-pooled if { method GET HEAD } !{ req.hdr(upgrade) -m found }',
    'use_backend %[var(req.route),field(1,:)]-fresh',
  ].join('\n  ')
}

const notFound = (): string => answer(404, 'No service has this URL.')

const set = (name: string, value: string): string => `http-request set-var(req.${name}) ${value}`

/** One socket for both families would show IPv4 visitors as `::ffff:10.0.0.1`. `strict-sni` needs no certificate. */
const binds = ({ hasIpv6 }: ProxySettings, hasDefaultCertificate: boolean): string[] =>
  [
    `${PROXY_PORTS.http}`,
    `${PROXY_PORTS.https} ssl crt-list certificates.list ${hasDefaultCertificate ? '' : 'strict-sni '}alpn h2,http/1.1`,
  ].flatMap((rest) => [`bind 0.0.0.0:${rest}`, ...(hasIpv6 ? [`bind :::${rest} v6only`] : [])])

const UNKNOWN_ADDRESS = '0.0.0.0'

const connectionRules = ({
  settings,
  hiddenRanges,
  hairpins = [],
  hostAddresses = [],
}: ProxyInput): string[] => {
  const { via, ranges = [] } = settings.trustedProxies ?? {}
  const hidden = [`${UNKNOWN_ADDRESS}/32`, STAND_IN_RANGE, ...hiddenRanges]
  // Any container has its host's address. So a range trusts no host, but the host's own address does.
  const hosts = hostAddresses.filter((address) => !ranges.some((range) => isOnly(address, range)))
  return [
    ...rangeAcls('hidden', hidden),
    ...rangeAcls('trusted', ranges),
    ...rangeAcls('inside', [
      ...Object.values(INSIDE_RANGES).flat(),
      VPN_RANGE,
      ...hiddenRanges,
      ...hostAddresses.map(toRange),
    ]),
    ...rangeAcls('host', hosts.map(toRange)),
    ...(via === 'proxy-protocol'
      ? ['tcp-request connection expect-proxy layer4 if trusted_peer !hidden_peer !host_peer']
      : []),
    ...hairpins
      .filter(({ source, hostAddress }) => isIPv4(source) && isIPv4(hostAddress))
      .flatMap(({ source, hostAddress, isTrusted }) => [
        ...(isTrusted
          ? [`tcp-request connection set-var(sess.is_trusted) bool(1) if { src ${source} }`]
          : []),
        `tcp-request connection set-src ipv4(${hostAddress}) if { src ${source} }`,
      ]),
    // The PROXY protocol replaces the source after the rules of the connection.
    'tcp-request session set-var(sess.is_trusted) bool(1) if trusted_peer !hidden_peer !host_peer',
    'acl is_trusted var(sess.is_trusted) -m found',
  ]
}

/** Tailscale's. */
const VPN_RANGE = '100.64.0.0/10'

const toRange = (address: string): string => `${address}/${isIPv4(address) ? 32 : 128}`

const isOnly = (address: string, range: string): boolean => range === toRange(address)

const visitorRules = ({ trustedProxies }: ProxySettings): string[] => [
  set('visitor', 'src'),
  set('scheme', 'ssl_fc,iif(https,http)'),
  'acl is_proxied var(req.is_proxied) -m found',
  ...(trustedProxies?.via === 'proxy-protocol' ? proxyProtocolRules() : []),
  ...(trustedProxies?.via === 'x-forwarded-for' ? forwardedForRules() : []),
  `${set('is_hidden', 'bool(1)')} if hidden_visitor`,
  `${set('is_inside', 'bool(1)')} if inside_visitor`,
]

const rangeAcls = (name: string, ranges: readonly string[]): string[] =>
  Object.entries({ peer: 'src', visitor: 'var(req.visitor) -m ip' }).flatMap(([who, fetch]) => [
    `acl ${name}_${who} always_false`,
    ...ranges.filter(isValidRange).map((range) => `acl ${name}_${who} ${fetch} ${range}`),
  ])

/** A load balancer that ends TLS itself shows that by the port which the visitor has connected to. */
const proxyProtocolRules = (): string[] => [
  `${set('is_proxied', 'bool(1)')} if { fc_rcvd_proxy }`,
  `${set('scheme', 'str(https)')} if is_proxied { dst_port 443 }`,
]

/** The visitor is the last address that is no trusted proxy, behind up to three of them. */
const forwardedForRules = (): string[] => [
  `${set('is_proxied', 'bool(1)')} if is_trusted`,
  `${set('scheme', 'str(https)')} if is_proxied { req.hdr(x-forwarded-proto,-1) -i https }`,
  ...[1, 2, 3].flatMap((hop) => [
    // An entry that is no address leaves the variable as it is.
    set('hop', `ipv4(${UNKNOWN_ADDRESS})`),
    set('hop', `req.hdr_ip(x-forwarded-for,-${hop})`),
    `${set('visitor', 'var(req.hop)')} if ${hop === 1 ? 'is_proxied' : 'trusted_visitor !hidden_visitor !host_visitor'} { req.hdr_cnt(x-forwarded-for) ge ${hop} }`,
  ]),
]

/** The name becomes part of a map's key, and of redirects. A URL with a login may hide another name or path in it. */
const nameRules = (): string[] => [
  `${notFound()} unless { req.fhdr(host) -m reg '^[\\w.-]+(:\\d+)?$' } { url_reg '^(https?://[\\w.:-]+)?/' }`,
  set('name', 'req.fhdr(host),host_only,rtrim(.)'),
  set('domain', 'var(req.name),field(2,.,0)'),
  set('path', 'path'),
]

/** HTTP-01 (RFC 8555, 8.3) needs no state: the answer is the token and the account's thumbprint. */
const challengeRules = (thumbprint: string | undefined): string[] =>
  isValidThumbprint(thumbprint)
    ? [
        `acl is_challenge path_reg '^/\\.well-known/acme-challenge/[\\w-]{1,256}$'`,
        `http-request return status 200 content-type text/plain lf-string %[path,field(4,/)].${thumbprint} if is_challenge { var(req.name) -m str -f https.list }`,
      ]
    : []

/** The name, and then its wildcard. The final slash makes a prefix match whole segments. */
const lookUp = (result: string, path: string, map: string, condition = 'TRUE'): string[] =>
  ['var(req.name)', 'str(*.),concat(,req.domain)'].map(
    (name) =>
      `${set(result, `${name},concat(,req.${path},/),map_beg(${map})`)} if ${condition} !{ var(req.${result}) -m found }`,
  )

const SLASH = String.raw`/|\\|%(25)*(2f|5c)`

const refusePath = (): string => answer(400, 'This path is ambiguous.')

/** `/api/../x` would leave its route. Browsers resolve such segments themselves. */
const dotSegmentRule = (): string =>
  `${refusePath()} if { path_reg -i '(${SLASH})(\\.|%(25)*2e){1,2}($|;|%3b|${SLASH})' }`

/** `//x/admin` may start with a host. */
export const leadingSlashRule = (): string =>
  `${refusePath()} if { var(req.is_guarded) -m found } { path_reg -i '^/(${SLASH})' }`

/** What `trim` removes in some language: control bytes, and the spaces of Unicode and Latin-1. */
const BLANK = String.raw`[\x01-\x20\x7f\x85\xa0]|\xc2[\x85\xa0]|\xe1\x9a\x80|\xe2\x80[\x80-\x8a\xa8\xa9\xaf]|\xe2\x81\x9f|\xe3\x80\x80|\xef\xbb\xbf`

/**
 * A service gets the path as it was sent, and may take `/%61dmin`, `/admin%20`, `/admin;x` or `/ADMIN` for `/admin`.
 * So on a name with a password or `allow`, the loosest reading of a path must lead to the same route as the literal one.
 */
const guardedPathRules = (): string[] => {
  const decode = 'regsub("%(25)+(?=[0-9a-f]{2})",%,gi),url_dec,lower'
  // Unicode has other cases of these three letters.
  const fold = String.raw`regsub("\xc4[\xb0\xb1]",i,g),regsub("\xe2\x84\xaa",k,g),regsub("\xc5\xbf",s,g)`
  const tidy = String.raw`regsub("${BLANK}",,g),regsub("\x5c",/,g),regsub(";[^/]*",,g),regsub("[/?#]+",/,g)`
  return [
    `${set('is_guarded', 'bool(1)')} if { var(req.name) -m str -f guarded.list } || { str(*.),concat(,req.domain) -m str -f guarded.list }`,
    'acl is_guarded var(req.is_guarded) -m found',
    leadingSlashRule(),
    // Parsers differ on these: a parameter may hide a slash, and a control byte or raw non-ASCII byte may end the path.
    `${refusePath()} if is_guarded { path_reg -i ';[^/]*(?!/)(${SLASH})|[^!-~]|%([01][0-9a-f]|7f|(25)+00)' }`,
    `${set('decoded_path', `'path,${decode}'`)} if is_guarded`,
    `${set('loose_path', `'var(req.decoded_path),${fold},${tidy}'`)} if is_guarded`,
    // `%25%36%31` leaves an escape, and `..%20` a dot segment.
    `${refusePath()} if { var(req.decoded_path) -m reg %[0-9a-f]{2} } || { var(req.loose_path) -m reg /[.][.]?(/|$) }`,
    ...lookUp(
      'loose_route',
      'loose_path',
      'loose.map',
      'is_guarded { var(req.loose_path) -m found }',
    ),
    `${refusePath()} if is_guarded !{ var(req.route),field(2,:),strcmp(req.loose_route) eq 0 }`,
  ]
}

/** Visitors reach a load balancer at the standard ports. */
const redirectPortRules = ({ ports }: ProxySettings): string[] =>
  (['http', 'https'] as const)
    .filter((scheme) => ports[scheme] !== { http: 80, https: 443 }[scheme])
    .map((scheme) => `${set(`${scheme}_port`, `str(:${Number(ports[scheme])})`)} unless is_proxied`)

// Apps believe these headers, so a visitor must not set them.

/** A CDN sets some of these, and passes on the others. */
const ADDRESS_HEADERS = `(x-|x-cluster-|true-|fastly-|fly-|proxy-|wl-proxy-)?client-ip (cf|do)-connecting-ip(v6)?
  cf-pseudo-ipv4 cloudfront-viewer-address x-azure-(client|socket)ip x-appengine-(user-ip|remote-addr)
  x-envoy-external-address x-originating-ip (x-)?remote-(ip|addr) x-original-(forwarded-)?for`

/** Only this proxy may tell the name and path, since it has checked them. CGI turns `Proxy` into `HTTP_PROXY`. */
const RESERVED_HEADERS = `(x-)?forwarded.* x-real-ip x-(original|rewrite)-ur[il] x-(original-)?host x-http-host-override
  x-(envoy-original|invoke|matched)-path unencoded-url (x-)?script-name path-info proxy`

/** CGI and its heirs read an underscore, a dot and other signs as a hyphen, and some apps look for `HTTP_CLIENT_IP`. */
const anySpelling = (names: string): string =>
  `(http-)?(${names.replace(/\s+/g, '|')})$`.replaceAll('-', '[^a-z0-9]')

export const HEADER_RULES = [
  `http-request del-header '^${anySpelling(RESERVED_HEADERS)}' -m reg`,
  `http-request del-header '^(?=http|.*[^a-z0-9-])${anySpelling(ADDRESS_HEADERS)}' -m reg`,
  // With the PROXY protocol the peer is the balancer's client, who has written the headers.
  `http-request del-header '^${anySpelling(ADDRESS_HEADERS)}' -m reg unless is_trusted`,
  // A further proxy would drop the headers that `Connection` names.
  'http-request del-header connection if { req.hdr(connection) -i -m beg x-forwarded x-real-ip }',
  // Requests in such a tunnel would pass no rule.
  'http-request del-header upgrade if { req.hdr(upgrade) -i -m beg h2 }',
  'http-request set-header x-real-ip %[var(req.visitor)]',
  'http-request add-header x-forwarded-for %[var(req.visitor)]',
  'http-request add-header x-forwarded-proto %[var(req.scheme)]',
  'http-request add-header x-forwarded-host %[req.fhdr(host)]',
  'http-request set-var(req.port) str(https),strcmp(req.scheme),iif(80,443)',
  'http-request set-var(req.port) req.fhdr(host),port_only if { req.fhdr(host) -m sub : }',
  'http-request add-header x-forwarded-port %[var(req.port)]',
]
