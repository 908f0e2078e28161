// The policies of a Compose file in the form that hosts store. Durations are in milliseconds.

import * as v from 'valibot'
import { FiniteNumberSchema, IntegerSchema, readonlyArray } from '../../lib/json-schemas.ts'
import { VariableNamesSchema } from './variable-names.ts'

const PositiveSchema = v.pipe(FiniteNumberSchema, v.gtValue(0))

export const ScheduleSchema = v.object({
  cron: v.string(),
  /** Absent for UTC. */
  timezone: v.optional(v.string()),
  /** How late a run may begin. */
  deadline: PositiveSchema,
  /** How long a run may take, with its retries. */
  timeout: v.optional(PositiveSchema),
  /** Only for the job of `x-serfnode.backup`: a hash of its repository. */
  backup: v.optional(v.string()),
})

export type Schedule = v.InferOutput<typeof ScheduleSchema>

/** `30 2 * * * (Europe/Berlin)`. */
export const formatSchedule = ({ cron, timezone = 'UTC' }: Schedule): string =>
  `${cron} (${timezone})`

export const LOAD_METRICS = ['cpu', 'connections'] as const

/** `cpu` is in percent of one core, and `connections` counts those that are open. */
export type LoadMetric = (typeof LOAD_METRICS)[number]

export const AutoscaleSchema = v.object({
  min: v.pipe(IntegerSchema, v.minValue(1)),
  max: v.pipe(IntegerSchema, v.minValue(1)),
  metric: v.picklist(LOAD_METRICS),
  /** For each replica. */
  target: PositiveSchema,
  scale_down_after: PositiveSchema,
})

export type Autoscale = v.InferOutput<typeof AutoscaleSchema>

export const clampReplicas = (count: number, { min, max }: Autoscale): number =>
  Math.min(max, Math.max(min, count))

/** The kinds of receivers, with their text in the manual. For a new one, see docs/internals/adding-a-key.md. */
export const RECEIVER_KINDS = {
  webhook: 'Gets each alert as JSON, in a `POST`.',
  ntfy: 'A topic of ntfy.',
  slack:
    'A hook that takes Slack\'s `{"text": ...}`. Discord takes that only at a URL that ends in `/slack`, so Serfnode adds this ending to a hook at `discord.com`.',
}

export type AlertFormat = keyof typeof RECEIVER_KINDS

export const ALERT_FORMATS = Object.keys(RECEIVER_KINDS) as AlertFormat[]

/** For each format, and for heartbeats. */
export const MAX_ALERT_URLS = 10

export const isHttpUrl = (text: string): boolean =>
  /^https?:\/\/\S{1,2000}$/i.test(text) && URL.canParse(text)

const UrlSchema = v.pipe(v.string(), v.check(isHttpUrl))

export const AlertSettingsSchema = v.object({
  destinations: readonlyArray(v.object({ format: v.picklist(ALERT_FORMATS), url: UrlSchema })),
  heartbeats: readonlyArray(UrlSchema),
  heartbeat_interval: v.pipe(FiniteNumberSchema, v.minValue(1_000)),
  /** How long a problem must be gone before its alert is resolved. */
  resolve_after: PositiveSchema,
  variables: v.optional(VariableNamesSchema),
})

/** Those of one project. Any part of a URL may be a secret. */
export type AlertSettings = v.InferOutput<typeof AlertSettingsSchema>

export const hasReceivers = ({ destinations, heartbeats }: AlertSettings): boolean =>
  destinations.length + heartbeats.length > 0
