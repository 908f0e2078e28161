// The headers that a route adds to its responses: how a Compose file writes them, and how hosts store them.
import * as v from 'valibot'
import { recordOf, transform } from '../yaml/combinators.ts'
import { Hint, scalar } from '../yaml/value-parser.ts'
import { report } from '../yaml/yaml-value.ts'

type ResponseHeaders = Record<string, string>

const NAME = /^[A-Za-z][\w-]{0,63}$/
const VALUE = /^[ -~]*$/
/** Another value would corrupt the response, or replace the app's cookies. */
const RESERVED_NAME =
  /^(?:content-(?:length|encoding|range)|transfer-encoding|connection|keep-alive|upgrade|te|trailer|set-cookie)$/i

const MAX_HEADERS = 30
const MAX_BYTES = 8_000

export const countHeaderBytes = (headers: ResponseHeaders): number =>
  Object.entries(headers).flat().join('').length

const isWithinLimits = (headers: ResponseHeaders): boolean =>
  Object.keys(headers).length <= MAX_HEADERS && countHeaderBytes(headers) <= MAX_BYTES

export const ResponseHeadersSchema = v.pipe(
  v.record(
    v.pipe(
      v.string(),
      v.regex(NAME),
      v.check((name) => !RESERVED_NAME.test(name)),
    ),
    v.pipe(v.string(), v.regex(VALUE)),
  ),
  v.check(isWithinLimits),
)

const name = scalar({
  expected: 'a header that a route may set, such as X-Frame-Options',
  parse: (text) => {
    if (RESERVED_NAME.test(text)) return new Hint('only the app and the proxy may set this one')
    return NAME.test(text) ? text : undefined
  },
})

/** A long policy is often written on several lines. */
const value = scalar({
  expected: 'a text in ASCII, or "" to remove the header',
  schema: { type: ['string', 'number', 'boolean'] },
  secret: true,
  parse: (text) => {
    const line = text.trim().replace(/\s+/g, ' ')
    return VALUE.test(line) ? line : undefined
  },
})

export const responseHeaders = transform(
  recordOf('a map of headers, such as { X-Frame-Options: DENY }', value, name),
  (headers, at) =>
    isWithinLimits(headers)
      ? headers
      : report(at, `expected up to ${MAX_HEADERS} headers with ${MAX_BYTES} characters in all`),
)
