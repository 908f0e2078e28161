// The keys of a route besides `url` and `port`. The type `Route`, the parser, the stored schema, the
// manual and the plan of `up` follow from this table. CONTRIBUTING.md has the steps for a new key.
import * as v from 'valibot'
import { readonlyArray } from '../../lib/json-schemas.ts'
import type { KeyDoc } from '../compose/extension-reference/key-doc.ts'
import { setOf } from '../keys/value-parsers.ts'
import { boolean } from '../yaml/scalars.ts'
import type { ValueParser } from '../yaml/value-parser.ts'
import { RouteNameSchema } from './route-url.ts'
import {
  AddressRangeSchema,
  addressRange,
  KeyPairSchema,
  RouteUserSchema,
  routeName,
  secretName,
} from './route-values.ts'

type RouteKey<Value> = {
  stored: v.GenericSchema<unknown, Value>
  doc: KeyDoc
  /** For the plan of `up`, which finds a change by this text. It shows no secret. */
  describe(value: NoInfer<Value>): string
  /** It keeps visitors out, so it must not be empty, and no other spelling of the path may get past it. */
  isGuard?: true
  /** Its name in the Compose file, if that is another. */
  writtenAs?: string
} & (
  | { parser: ValueParser<NoInfer<Value>>; isReference?: never }
  /** The file names a secret or a file, which `readDeclaredRoutes` turns into the stored value. */
  | { parser: ValueParser<string>; isReference: true }
)

const routeKey = <Value>(key: RouteKey<Value>) => key

/** By stored name, in the order of the manual. */
export const ROUTE_KEYS = {
  strip_path: routeKey({
    parser: boolean,
    stored: v.boolean(),
    describe: () => 'strip_path',
    doc: {
      default: '`false`',
      meaning:
        "Removes the route's path from each request, and sends it in the header `X-Forwarded-Prefix`.",
    },
  }),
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
}

export type RouteKeyName = keyof typeof ROUTE_KEYS

export const ROUTE_KEY_LIST = Object.entries<RouteKey<unknown>>(ROUTE_KEYS).map(([name, key]) => ({
  ...key,
  name: name as RouteKeyName,
  writtenAs: key.writtenAs ?? name,
}))
