// The values in the keys of a route: how a Compose file writes them, and how hosts store them.
// Every stored text has a strict syntax, because it is written to the proxy's files.
import * as v from 'valibot'
import { ipFamily, isAddress, isCidr, normalizeIp } from '../../lib/ip.ts'
import { transform } from '../yaml/combinators.ts'
import { oneOf } from '../yaml/scalars.ts'
import { Hint, scalar } from '../yaml/value-parser.ts'
import { parseRouteUrl } from './route-url.ts'

/** A login or a query. */
export const mayHaveSecret = (text: string): boolean => /[@?]/.test(text)

export const routeName = scalar({
  expected: 'a name such as www.example.com',
  secret: mayHaveSecret,
  parse: (text) => {
    const parsed = parseRouteUrl(text)
    if ('problem' in parsed) return new Hint(parsed.problem)
    return parsed.path === '' ? parsed.name : new Hint('remove the path')
  },
})

export const addressRange = scalar({
  expected: 'an address or a range, such as 192.168.1.0/24',
  parse: (text) => {
    const cidr = isAddress(text) ? `${text}/${ipFamily(text) === 4 ? 32 : 128}` : text
    return isCidr(cidr) ? normalizeIp(cidr) : undefined
  },
})

/** `10.0.0.0/8` or `2001:db8::/32`. */
export const AddressRangeSchema = v.pipe(v.string(), v.regex(/^[\da-f.:]{2,45}\/\d{1,3}$/))

const SECRET_NAME = /^[\w.-]+$/

export const secretName = scalar({
  expected: 'the name of an entry of the top-level secrets',
  schema: { type: ['string', 'number'], pattern: SECRET_NAME.source },
  secret: true,
  parse: (text) => (SECRET_NAME.test(text) ? text : undefined),
})

export const RouteUserSchema = v.object({
  name: v.pipe(v.string(), v.regex(/^\w[\w.@+-]{0,63}$/)),
  /** As crypt(3) writes it. */
  hash: v.pipe(v.string(), v.regex(/^\$[\w$./=]{20,200}$/)),
})

/** Both in PEM. The chain starts with the certificate of the key. */
export const KeyPairSchema = v.object({ chain: v.string(), key: v.string() })

/** The default is not stored. */
export const appProtocol = transform(
  oneOf(['http', 'https', 'h2c'] as const, 'http, https, or h2c for gRPC without TLS'),
  (name) => (name === 'http' ? undefined : name),
)

/** With its headers, a page must fit into one of HAProxy's buffers. */
export const MAX_PAGE_BYTES = 30_000

export const OutagePageSchema = v.pipe(v.string(), v.minLength(1), v.maxBytes(MAX_PAGE_BYTES))
