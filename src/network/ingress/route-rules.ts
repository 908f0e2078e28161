// The rules in the backends of a route. The variables are those of render-frontend.ts.

import type { RouteKeyName } from '../../spec/ingress/route-keys.ts'
import type { Route } from '../../spec/ingress/routes.ts'
import { isInsideName } from '../../spec/ingress/routes.ts'
import type { ProxiedRoute } from './check-input.ts'
import { answer, literal } from './haproxy-syntax.ts'
import { outagePageRules, UNLESS_OUTAGE } from './outage-pages.ts'
import { loggedRouteRules } from './render-access-log.ts'
import { leadingSlashRule } from './render-frontend.ts'
import { FAIL_FAST } from './render-servers.ts'

/** The variables of the request are gone by the time of the connection to the app. */
const KEEP_NAME_RULE = 'http-request set-var(txn.name) var(req.name)'

type KeyRules = (route: ProxiedRoute) => string[] | false | '' | undefined

/** For each key, in the order in which a request passes them. A guard comes before any rule that answers. */
const RULES: Record<'scheme' | RouteKeyName, KeyRules> = {
  access_log: ({ access_log, owner }) => access_log && loggedRouteRules(owner),
  scheme: ({ scheme }) =>
    scheme === 'https' && [
      `${redirect('https', '%[var(req.name)]')} unless { var(req.scheme) -m str https }`,
    ],
  // RFC 6797, 7.2 forbids the header in the redirect from HTTP.
  hsts: ({ hsts }) =>
    hsts && [
      'http-request set-var(txn.is_https) bool(1)',
      'http-after-response set-header strict-transport-security max-age=31536000 if { var(txn.is_https) -m found }',
    ],
  allow: ({ allow, name }) =>
    !allow
      ? insideRules(name)
      : [
          'acl is_allowed always_false',
          ...allow.map((range) => `acl is_allowed var(req.visitor) -m ip ${range}`),
          `${answer(403, 'Your address is not allowed.')} if !is_allowed || { var(req.is_hidden) -m found }`,
        ],
  users: ({ users }) => users && ['http-request auth realm Restricted unless is_user'],
  strip_path: ({ strip_path, path }) =>
    strip_path &&
    path !== '' && [
      ...finalSlashRules(path),
      `http-request replace-path ^.{${path.length}}/*(.*) '/\\1'`,
      leadingSlashRule(),
      `http-request set-header x-forwarded-prefix ${path}`,
      ...locationRules(path),
    ],
  // It is in render-servers.ts.
  sticky: () => [],
  outage_page: ({ outage_page }) => outage_page && [...outagePageRules(outage_page), ...FAIL_FAST],
  response_headers: ({ response_headers = {} }) => Object.entries(response_headers).map(headerRule),
  compress: ({ compress }) =>
    compress && ['compression algo gzip', `compression type ${COMPRESSED_TYPES}`],
  // The rest is in render-servers.ts.
  protocol: ({ protocol }) => protocol === 'https' && [KEEP_NAME_RULE],
  // Each of these names has backends of its own.
  redirect_from: () => [],
  // It is in the list of render-certificates.ts.
  certificate: () => [],
}

const insideRules = (name: string): string[] =>
  isInsideName(name)
    ? [
        `${answer(403, 'This name is not served to the internet.')} unless { var(req.is_inside) -m found }`,
      ]
    : []

export const renderRouteRules = (route: ProxiedRoute): string[] =>
  Object.values(RULES).flatMap((render) => render(route) || [])

export const redirect = (scheme: Route['scheme'], name: string): string =>
  `http-request redirect code 308 location ${scheme}://${name}%[var(req.${scheme}_port)]%[pathq]`

/** Relative links in the page `/app` would leave the route. The redirect is temporary, so no browser keeps it. */
const finalSlashRules = (path: string): string[] => [
  `http-request redirect code 307 location '%[pathq,regsub("^[^?]*",${path}/)]' if { path ${path} } { method GET HEAD } { req.hdr(accept) -m sub text/html }`,
]

/** For `/x`, and for a URL with the request's name. An app that reads `X-Forwarded-Prefix` has added the prefix itself. */
const locationRules = (path: string): string[] => [
  KEEP_NAME_RULE,
  `acl stays_on_name res.fhdr(location) -m reg '^/(?![/\\\\])'`,
  'acl stays_on_name res.fhdr(location),field(3,/),host_only,strcmp(txn.name) eq 0',
  `acl has_prefix res.fhdr(location) -m reg '^((https?:)?//[^/]+)?\\Q${path}\\E([/?#]|$)'`,
  `http-response replace-header location '^((?:https?:)?//[^/]+)?(/(?!/).*)$' '\\1${path}\\2' if stays_on_name !has_prefix`,
]

/** These describe the app's content. On the outage page they would, for example, have it cached. */
const CONTENT_HEADER =
  /cache-control$|^(?:expires|surrogate-control|content-(?:type|disposition))$/i

const headerRule = ([name, value]: [string, string]): string => {
  const action = value === '' ? `del-header ${name}` : `set-header ${name} %[${literal(value)}]`
  return CONTENT_HEADER.test(name)
    ? `http-response ${action} ${UNLESS_OUTAGE}`
    : `http-after-response ${action}`
}

/** Prefixes. Event streams are not among them. */
const COMPRESSED_TYPES = [
  ...['html', 'css', 'plain', 'csv', 'xml', 'javascript'].map((type) => `text/${type}`),
  ...['json', 'javascript', 'xml', 'wasm'].map((type) => `application/${type}`),
  ...['ld+json', 'manifest+json', 'rss+xml', 'atom+xml'].map((type) => `application/${type}`),
  'image/svg+xml',
].join(' ')
