// The routes of `x-serfnode.ingress` in the form that hosts store. Every text in them has a strict
// syntax, because it is written to the proxy's files.
import * as v from 'valibot'
import { IntegerSchema, readonlyArray } from '../../lib/json-schemas.ts'

const LABEL = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?'

/** In lower case and ASCII, without a final dot: `shop.example.com`, or `*.example.com` for one more label. */
export const RouteNameSchema = v.pipe(
  v.string(),
  v.maxLength(253),
  v.regex(new RegExp(`^(?:\\*\\.)?${LABEL}(?:\\.${LABEL})*$`)),
)

/** `/api/v1`, without a final slash. Empty for all paths. */
export const RoutePathSchema = v.pipe(
  v.string(),
  v.maxLength(200),
  v.regex(/^(?:\/(?!\.\.?(?:\/|$))[\w.~@-]+)*$/),
)

/** `10.0.0.0/8` or `2001:db8::/32`. */
export const AddressRangeSchema = v.pipe(v.string(), v.regex(/^[\da-f.:]{2,45}\/\d{1,3}$/))

export const RouteUserSchema = v.object({
  name: v.pipe(v.string(), v.regex(/^\w[\w.@+-]{0,63}$/)),
  /** As crypt(3) writes it. */
  hash: v.pipe(v.string(), v.regex(/^\$[\w$./=]{20,200}$/)),
})

/** Both in PEM. The chain starts with the certificate of the key. */
export const KeyPairSchema = v.object({ chain: v.string(), key: v.string() })

export type KeyPair = v.InferOutput<typeof KeyPairSchema>

export const RouteSchema = v.object({
  name: RouteNameSchema,
  path: RoutePathSchema,
  /** `http` has no certificate and no redirect. */
  scheme: v.picklist(['https', 'http']),
  /** Of the service's containers. */
  port: v.pipe(IntegerSchema, v.minValue(1), v.maxValue(65_535)),
  strip_path: v.optional(v.boolean()),
  redirect_from: v.optional(readonlyArray(RouteNameSchema)),
  users: v.optional(readonlyArray(RouteUserSchema)),
  allow: v.optional(readonlyArray(AddressRangeSchema)),
  /** The user's own, for `name` and all of `redirect_from`. */
  certificate: v.optional(KeyPairSchema),
})

export type Route = v.InferOutput<typeof RouteSchema>

/** A route without its secrets is identified by this: `https://shop.example.com/api`. */
export const routeUrl = ({ scheme, name, path }: Pick<Route, 'scheme' | 'name' | 'path'>): string =>
  `${scheme}://${name}${path}`

/** No public authority issues a certificate for it. */
export const isLocalName = (name: string): boolean =>
  LOCAL_DOMAINS.some((domain) => `.${name}`.endsWith(`.${domain}`))

export const LOCAL_DOMAINS = ['localhost', 'test', 'internal', 'home.arpa'] as const
