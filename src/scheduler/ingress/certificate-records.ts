import * as v from 'valibot'
import { IntegerSchema, StoredStepsSchema, UnixTimeSchema } from '../../lib/json-schemas.ts'
import { RouteNameSchema } from '../../spec/ingress/route-url.ts'
import { KeyPairSchema } from '../../spec/ingress/route-values.ts'

/** `certificate/NAME/ID`: each issued certificate has a record, so a double order loses none. */
export const CertificateSchema = v.object({
  ...KeyPairSchema.entries,
  name: RouteNameSchema,
  /** The URL of the ACME directory, or `local`. */
  issuer: v.string(),
  notBefore: UnixTimeSchema,
  notAfter: UnixTimeSchema,
  renewAt: UnixTimeSchema,
  /** Later than that of the name's earlier ones. Authorities backdate `notBefore`. */
  issuedAt: v.optional(UnixTimeSchema),
  /** Of the cluster's secret when the key was first stored. */
  secretId: v.optional(v.string()),
})

export type Certificate = v.InferOutput<typeof CertificateSchema>

/** `certificate-failure/NAME`. It is written before an order, so the back-off also holds after a crash. */
export const OrderFailureSchema = v.object({
  /** For people, with the cause. */
  reason: v.string(),
  steps: StoredStepsSchema,
  /** In a row, without an order in progress. */
  count: IntegerSchema,
  at: UnixTimeSchema,
  retryAt: UnixTimeSchema,
  issuer: v.string(),
  /** The host that has ordered last. */
  host: v.string(),
  /** The deadline of its order, while that is in progress. */
  orderingUntil: v.optional(UnixTimeSchema),
  /** A digest of the order's settings. If present, a change of them ends the wait. */
  setup: v.optional(v.string()),
  /** When the last failures before this order were, the newest first. */
  earlier: v.optional(v.array(UnixTimeSchema)),
  /** The time of the attempt that an `up` has asked for. */
  requestedFor: v.optional(UnixTimeSchema),
})

export type OrderFailure = v.InferOutput<typeof OrderFailureSchema>

/** `acme-account/cluster`: one key in PEM, for any directory. Of two that hosts create, the later stays. */
export const AcmeAccountSchema = v.object({
  key: v.string(),
  secretId: v.optional(v.string()),
})

/** `acme-budget/cluster`: a token bucket for new orders, as the time at which it is full again. */
export const OrderBudgetSchema = v.object({ fullAt: UnixTimeSchema })

/** `local-authority/ID`: a root for local names and its key, both in PEM. */
export const LocalAuthoritySchema = v.object({
  root: v.string(),
  key: v.string(),
  createdAt: UnixTimeSchema,
  secretId: v.optional(v.string()),
})

/** `retired-key/ID`: a former key of the ACME account, which the authority at `directory` may still accept. */
export const RetiredKeySchema = v.object({ key: v.string(), directory: v.string() })

/** The name of the only account and the only budget. */
export const CLUSTER_RECORD = 'cluster'
