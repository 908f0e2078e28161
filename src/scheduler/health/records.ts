// What a host's record says about its health. The stored names are the same.
import * as v from 'valibot'
import { dictionary, FiniteNumberSchema, StringListSchema } from '../../lib/json-schemas.ts'

/** The host's engine does not answer, so the host is degraded. */
export type EngineFault = {
  /** The first error. */
  reason: string
  /** It has gone on for so long that nothing should wait for its end. */
  isLasting: boolean
  /** The keys of the replicas that ran, and no longer answer on their ports. */
  silent: readonly string[]
}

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
export type Rejection = {
  /** It holds for this version and `serviceRevision` only. */
  version: string
  revision: number
  /** A `HostFault`. */
  fault: string
  reason: string
  /** Unix ms. */
  at: number
  /** The host's facts have shown the fault, so they also show when it is over. */
  isObservable: boolean
}

/** By service key. */
export type Rejections = Readonly<Record<string, Rejection>>

export const STORED_HEALTH_ENTRIES = {
  engineFault: v.optional(
    v.object({ reason: v.string(), isLasting: v.boolean(), silent: StringListSchema }),
  ),
  diskWarnings: v.optional(StringListSchema),
  overload: v.optional(v.string()),
  unreachedHosts: v.optional(StringListSchema),
  rejections: v.optional(
    dictionary(
      v.object({
        version: v.string(),
        revision: FiniteNumberSchema,
        fault: v.string(),
        reason: v.string(),
        at: FiniteNumberSchema,
        isObservable: v.boolean(),
      }),
    ),
  ),
}
