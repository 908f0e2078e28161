// The keys of a route besides `url` and `port`. The type `Route`, the parser, the stored schema, the
// manual and the plan of `up` follow from this table. For a new key, see docs/internals/adding-a-key.md.
import * as v from 'valibot'
import { stableHash } from '../../lib/hash.ts'
import { readonlyArray } from '../../lib/json-schemas.ts'
import { setOf, text } from '../keys/value-parsers.ts'
import { boolean } from '../yaml/scalars.ts'
import type { ValueParser } from '../yaml/value-parser.ts'
import { ResponseHeadersSchema, responseHeaders } from './response-headers.ts'
import { RouteNameSchema } from './route-url.ts'
import {
  AddressRangeSchema,
  addressRange,
  appProtocol,
  KeyPairSchema,
  OutagePageSchema,
  RouteUserSchema,
  routeName,
  secretName,
} from './route-values.ts'

/** What the reference says about a key. All texts are Markdown without links, since editors show them too. */
export type KeyDoc = {
  meaning: string
  /** Needed unless the parser's schema says all: a boolean, a choice, a range. */
  type?: string
  default?: string
}

type RouteKey<Value> = {
  stored: v.GenericSchema<unknown, Value>
  doc: KeyDoc
  /** For the plan of `up`, which finds a change by this text. It shows no secret. */
  describe(value: NoInfer<Value>): string
  /** It keeps visitors out, so it must not be empty, and no other spelling of the path may get past it. */
  isGuard?: true
  /** Its name in the Compose file, if that is another. */
  writtenAs?: string
  /** It names a file, relative to the Compose file. */
  isPath?: true
} & (
  | { parser: ValueParser<NoInfer<Value>>; isReference?: never }
  /** The file names a secret or a file, which `readDeclaredRoutes` turns into the stored value. */
  | { parser: ValueParser<string>; isReference: true }
)

const routeKey = <Value>(key: RouteKey<Value>) => key

/** A key that is either on or absent. */
const switchKey = (name: string, meaning: string) =>
  routeKey({
    parser: boolean,
    stored: v.boolean(),
    describe: () => name,
    doc: { default: '`false`', meaning },
  })

/** By stored name, in the order of the manual. */
export const ROUTE_KEYS = {
  strip_path: switchKey(
    'strip_path',
    "Removes the route's path from each request, and sends it in the header `X-Forwarded-Prefix`. The app's redirects get it back.",
  ),
  redirect_from: routeKey({
    parser: setOf(routeName),
    stored: readonlyArray(RouteNameSchema),
    describe: (names) => `redirect_from ${names.join(' ')}`,
    doc: {
      type: 'name, or a list of up to 20',
      meaning:
        'Other names, such as `www.example.com`. Each gets a certificate, and redirects to this name with a 308. A wildcard `url` cannot have them.',
    },
  }),
  users: routeKey({
    writtenAs: 'basic_auth',
    parser: secretName,
    isReference: true,
    stored: readonlyArray(RouteUserSchema),
    describe: () => 'basic_auth',
    isGuard: true,
    doc: {
      type: 'name of a top-level secret',
      meaning:
        'Asks visitors for a password. The secret has one line of `NAME:HASH` for each user.',
    },
  }),
  allow: routeKey({
    parser: setOf(addressRange),
    stored: readonlyArray(AddressRangeSchema),
    describe: (ranges) => `allow ${ranges.join(' ')}`,
    isGuard: true,
    doc: {
      type: 'address or range, or a list of up to 200',
      default: 'everyone',
      meaning: 'Admits only these visitors. Others get a 403.',
    },
  }),
  /** The user's own, for the route's name and all of `redirect_from`. */
  certificate: routeKey({
    parser: secretName,
    isReference: true,
    stored: KeyPairSchema,
    describe: () => 'own certificate',
    doc: {
      type: 'name of a top-level secret',
      default: 'an automatic certificate',
      meaning:
        'Your own certificate. The secret has the chain and its unencrypted key, in PEM. It serves all paths of the name.',
    },
  }),
  /** The text of the page. */
  outage_page: routeKey({
    parser: text,
    isReference: true,
    isPath: true,
    stored: OutagePageSchema,
    describe: (page) => `outage_page ${stableHash(page).slice(0, 6)}`,
    doc: {
      type: 'path of an HTML file of up to 30 KB',
      default: 'a plain page',
      meaning: 'What visitors get, within 3 s, while no replica answers or the service is stopped.',
    },
  }),
  sticky: switchKey(
    'sticky',
    'Keeps each visitor on one replica, by a cookie or else by their address.',
  ),
  access_log: switchKey('access_log', 'Logs each request, for `serfnode logs --access`.'),
  hsts: switchKey(
    'hsts',
    'Tells browsers to use only HTTPS for this name, for a year. It does not cover subdomains.',
  ),
  response_headers: routeKey({
    parser: responseHeaders,
    stored: ResponseHeadersSchema,
    describe: (headers) =>
      `response_headers ${Object.keys(headers).join(' ')} ${stableHash(headers).slice(0, 6)}`,
    doc: {
      type: 'map of up to 30 headers',
      meaning:
        'Sets these headers in each response, in place of the app\'s own. The value `""` removes a header.',
    },
  }),
  compress: switchKey(
    'compress',
    'Compresses text, JSON, scripts and SVG with gzip, unless the app has. Event streams pass unchanged.',
  ),
  protocol: routeKey({
    parser: appProtocol,
    stored: v.picklist(['https', 'h2c']),
    describe: (name) => `protocol ${name}`,
    doc: {
      default: '`http`',
      meaning:
        'What the app speaks at `port`: HTTP/1.1, or TLS with HTTP/1.1 or HTTP/2, or HTTP/2 without TLS, as most gRPC servers do.',
    },
  }),
}

export type RouteKeyName = keyof typeof ROUTE_KEYS

export const ROUTE_KEY_LIST = Object.entries<RouteKey<unknown>>(ROUTE_KEYS).map(([name, key]) => ({
  ...key,
  name: name as RouteKeyName,
  writtenAs: key.writtenAs ?? name,
}))
