// What a host's record says about its health. The stored names are the same.
import * as v from 'valibot'
import { dictionary, FiniteNumberSchema, StringListSchema } from '../../lib/json-schemas.ts'

/** The host's engine does not answer, so the host is degraded. */
const EngineFaultSchema = v.object({
  /** The first error. */
  reason: v.string(),
  /** It has gone on for so long that nothing should wait for its end. */
  isLasting: v.boolean(),
  /** The keys of the replicas that ran, and no longer answer on their ports. */
  silent: StringListSchema,
})

export type EngineFault = v.InferOutput<typeof EngineFaultSchema>

export type HostHealthFacts = {
  engineFault?: EngineFault
  /** One for each disk that is nearly full. */
  diskWarnings?: readonly string[]
  /** The measured reason, such as `CPU pressure 93 %`. No decision depends on it. */
  overload?: string
  /** The ids of the hosts that Serf lists as alive, and that answer none of its probes. */
  unreachedHosts?: readonly string[]
}

/** The host could not create or start a replica of a service, for a reason of its own. */
const RejectionSchema = v.object({
  /** It holds for this version and `serviceRevision` only. */
  version: v.string(),
  revision: FiniteNumberSchema,
  /** A `HostFault`. */
  fault: v.string(),
  reason: v.string(),
  /** Unix ms. */
  at: FiniteNumberSchema,
  /** The host's facts have shown the fault, so they also show when it is over. */
  isObservable: v.boolean(),
})

export type Rejection = v.InferOutput<typeof RejectionSchema>

/** By service key. */
export type Rejections = Readonly<Record<string, Rejection>>

export const STORED_HEALTH_ENTRIES = {
  engineFault: v.optional(EngineFaultSchema),
  diskWarnings: v.optional(StringListSchema),
  overload: v.optional(v.string()),
  unreachedHosts: v.optional(StringListSchema),
  rejections: v.optional(dictionary(RejectionSchema)),
}
