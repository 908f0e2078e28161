// The records of `policies/`. The stored names are the same.
import * as v from 'valibot'
import { IntegerSchema, readonlyArray, UnixTimeSchema } from '../lib/json-schemas.ts'
import { ServiceSpecSchema } from '../spec/service/service-spec.ts'

export const RunTriggerSchema = v.object({
  /** When it was due, or when a user asked for it. */
  plannedAt: UnixTimeSchema,
  isManual: v.optional(v.boolean()),
  /** The first of the earlier times that this run stands in for. */
  skippedSince: v.optional(UnixTimeSchema),
})

export type RunTrigger = v.InferOutput<typeof RunTriggerSchema>

export const ScheduleRecordSchema = v.object({
  /** The expression and zone that `nextAt` belongs to. */
  expression: v.string(),
  /** The first time that has been neither run nor given up. Absent while it is suspended. */
  nextAt: v.optional(UnixTimeSchema),
  /** The last manual request that has been run or given up. */
  handledRequest: v.optional(UnixTimeSchema),
  /** The latest run. */
  run: v.optional(
    v.object({
      id: ServiceSpecSchema.entries.version,
      host: v.string(),
      reason: v.string(),
      trigger: RunTriggerSchema,
      /** With `on_cut: majority`: too few hosts have agreed to it so far. */
      awaitsVotes: v.optional(v.boolean()),
    }),
  ),
  /** Why a run that is due does not begin. */
  obstacle: v.optional(v.string()),
  /** The last run that failed or was missed, until a later one succeeds. */
  failure: v.optional(
    v.object({
      type: v.picklist(['failed', 'missed']),
      plannedAt: UnixTimeSchema,
      /** When the first of several failures in a row was planned. */
      since: v.optional(UnixTimeSchema),
      reason: v.string(),
      /** The host that was lost during the run. */
      host: v.optional(v.string()),
    }),
  ),
  /** For a backup job. `since` identifies its series of backups, which ends with the job or its repository. */
  backup: v.optional(
    v.object({
      repository: v.string(),
      since: UnixTimeSchema,
      succeededAt: v.optional(UnixTimeSchema),
    }),
  ),
})

/** `schedule/PROJECT/SERVICE`. */
export type ScheduleRecord = v.InferOutput<typeof ScheduleRecordSchema>

export const AutoscaleRecordSchema = v.object({
  /** The latest comes last. */
  steps: readonlyArray(
    v.object({ at: UnixTimeSchema, from: IntegerSchema, to: IntegerSchema, reason: v.string() }),
  ),
  /** Why the number of replicas stands still. */
  hold: v.optional(v.string()),
  /** The load has taken the service to its maximum. */
  isAtMax: v.optional(v.boolean()),
})

/** `autoscale/PROJECT/SERVICE`. */
export type AutoscaleRecord = v.InferOutput<typeof AutoscaleRecordSchema>

/** `alert/RECEIVER/PROBLEM`: the last message that the receiver has accepted. */
export const AlertRecordSchema = v.object({
  status: v.picklist(['firing', 'resolved']),
  /** As it was sent last, without its symptoms. */
  problem: v.object({
    id: v.string(),
    kind: v.string(),
    severity: v.string(),
    summary: v.string(),
    title: v.string(),
    symptoms: v.strictTuple([]),
  }),
  /** What it has said of each takeover by a standby copy. */
  announced: v.optional(readonlyArray(v.string())),
  openedAt: UnixTimeSchema,
  sentAt: UnixTimeSchema,
  /** How often in a row it has come back soon after it was resolved. */
  relapses: IntegerSchema,
})
