// The field `ingress` of an `up` and of its preview.

import * as v from 'valibot'
import { dictionary, readonlyArray } from '../../lib/json-schemas.ts'
import type { NextStep } from '../../lib/steps.ts'
import { AcmeDnsSchema } from './acme-dns.ts'
import { RouteSchema } from './routes.ts'

/** Strict, because a key that this version does not know may be meant to keep visitors out. */
export const IngressRequestSchema = v.strictObject({
  /** By service. Those of other services stay. */
  routes: dictionary(readonlyArray(v.strictObject(RouteSchema.entries))),
  /** Absent: the project has none. */
  acme_dns: v.optional(v.strictObject(AcmeDnsSchema.entries)),
})

export type IngressRequest = v.InferOutput<typeof IngressRequestSchema>

/** What is wrong with the route at `index` of a service. `key` is that of the Compose file. */
export type RouteProblem = {
  service: string
  index: number
  key: string
  message: string
  steps?: readonly NextStep[] | undefined
}
