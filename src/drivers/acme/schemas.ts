// The parts of an authority's answers that the client reads (RFC 8555, 7.1 and RFC 9773, 4.2).
import * as v from 'valibot'

export const UrlSchema = v.pipe(v.string(), v.regex(/^https:\/\/[!-~]{1,2000}$/), v.url())

const StatusSchema = v.pipe(v.string(), v.regex(/^[a-z]{1,20}$/))

const TimeSchema = v.pipe(v.string(), v.transform(Date.parse), v.finite())

const toLine = (text: string): string =>
  text
    .replace(/[^!-~]+/g, ' ')
    .trim()
    .slice(0, 400)

export const ProblemSchema = v.object({
  type: v.pipe(
    v.string(),
    v.transform((urn) => toLine(urn.replace('urn:ietf:params:acme:error:', ''))),
  ),
  detail: v.optional(v.pipe(v.string(), v.transform(toLine))),
})

export const DirectorySchema = v.object({
  newNonce: UrlSchema,
  newAccount: UrlSchema,
  newOrder: UrlSchema,
  revokeCert: v.optional(UrlSchema),
  keyChange: v.optional(UrlSchema),
  renewalInfo: v.optional(UrlSchema),
})

export const AccountSchema = v.object({ contact: v.nullish(v.array(v.string()), []) })

export const OrderSchema = v.object({
  status: StatusSchema,
  authorizations: v.pipe(v.array(UrlSchema), v.maxLength(10)),
  finalize: UrlSchema,
  certificate: v.nullish(v.string()),
  error: v.nullish(ProblemSchema),
})

const IpSchema = v.pipe(v.string(), v.ip())
const RequestSchema = v.object({ hostname: v.optional(v.string()), addressUsed: IpSchema })

const ChallengeSchema = v.object({
  type: v.string(),
  url: UrlSchema,
  status: StatusSchema,
  error: v.nullish(ProblemSchema),
  /** An extension of Let's Encrypt. */
  validationRecord: v.fallback(v.array(RequestSchema), []),
})

export const AuthorizationSchema = v.object({
  status: StatusSchema,
  challenges: v.nullish(v.array(ChallengeSchema), []),
})

export const RenewalInfoSchema = v.object({
  suggestedWindow: v.pipe(
    v.object({ start: TimeSchema, end: TimeSchema }),
    v.check(({ start, end }) => start < end),
  ),
})
