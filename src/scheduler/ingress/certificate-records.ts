import * as v from 'valibot'
import { IntegerSchema, UnixTimeSchema } from '../../lib/json-schemas.ts'
import { KeyPairSchema, RouteNameSchema } from '../../spec/ingress/routes.ts'

/** `certificate/NAME/ID`: each issued certificate has a record, so a double order loses none. */
export const CertificateSchema = v.object({
  ...KeyPairSchema.entries,
  name: RouteNameSchema,
  /** The URL of the ACME directory, or `local`. */
  issuer: v.string(),
  notBefore: UnixTimeSchema,
  notAfter: UnixTimeSchema,
  renewAt: UnixTimeSchema,
})

export type Certificate = v.InferOutput<typeof CertificateSchema>

/** `certificate-failure/NAME`: the last order has failed. */
export const OrderFailureSchema = v.object({
  /** For people, with the cause. */
  reason: v.string(),
  /** In a row. */
  count: IntegerSchema,
  at: UnixTimeSchema,
  retryAt: UnixTimeSchema,
})
