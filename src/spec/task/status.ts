// The status of one task (a child or a replica), as status.json, the HTTP API and `serfnode ps`
// show it and as hosts send it to each other. The field names are part of those formats.
import * as v from 'valibot'
import type { InferReadonly } from '../../lib/described-schemas.ts'
import type { RestartPolicy } from '../types.ts'

const TASK_STATES = [
  'waiting',
  'pulling',
  'starting',
  'running',
  'paused',
  'backoff',
  'stopping',
  'stopped',
  'done',
  'failed',
] as const

/** `done`: exited with 0 and is not meant to run again. `failed`: will not be retried. */
export type TaskState = (typeof TASK_STATES)[number]

/** The state of a task that is not started again without a user's action. */
export type FinalState = Extract<TaskState, 'done' | 'failed' | 'stopped'>

export const isFinalState = (state: string | undefined): state is FinalState =>
  state === 'done' || state === 'failed' || state === 'stopped'

const timestamp = v.pipe(v.string(), v.isoTimestamp())

const healthEntries = {
  status: v.picklist(['starting', 'healthy', 'unhealthy']),
  since: timestamp,
  output: v.optional(v.pipe(v.string(), v.description('Output of the last failed health check.'))),
}

const crashLoopEntries = {
  crashes: v.pipe(v.number(), v.description('How often it has crashed without recovering.')),
  last_exit_at: timestamp,
}

const statusEntries = {
  name: v.string(),
  container: v.pipe(v.string(), v.description('The name of its container.')),
  image: v.string(),
  state: v.picklist(TASK_STATES),
  since: v.pipe(timestamp, v.description('When the child entered this state.')),
  restarts: v.pipe(
    v.number(),
    v.integer(),
    v.minValue(0),
    v.description('Restarts by its node since its last update.'),
  ),
  crash_loop: v.optional(
    v.pipe(
      v.strictObject(crashLoopEntries),
      v.description('Present while it keeps crashing, also when it runs between two crashes.'),
    ),
  ),
  unconfirmed: v.optional(
    v.pipe(
      v.boolean(),
      v.description('Its engine does not answer, so `state` may be out of date.'),
    ),
  ),
  restarting: v.optional(
    v.pipe(
      v.boolean(),
      v.description('A replica still runs, but its host has begun a requested restart.'),
    ),
  ),
  last_reason: v.optional(
    v.pipe(
      v.string(),
      v.description('Why the child last exited, could not start, or was restarted.'),
    ),
  ),
  reason_code: v.optional(
    v.pipe(
      v.string(),
      v.description('The kind of `last_reason`, such as `exit` or `hook`. More may be added.'),
    ),
  ),
  exit_code: v.optional(
    v.pipe(
      v.number(),
      v.integer(),
      v.description('In the states `done`, `failed` and `stopped`, unless it has never run.'),
    ),
  ),
  no_container: v.optional(
    v.pipe(v.boolean(), v.description('A replica in one of those states has no container.')),
  ),
  removed: v.optional(
    v.pipe(v.boolean(), v.description('`serfnode compose rm` has removed the replica.')),
  ),
  last_lines: v.optional(
    v.pipe(
      v.array(v.string()),
      v.description('The last lines that the child logged before it failed.'),
    ),
  ),
  health: v.optional(
    v.pipe(
      v.strictObject(healthEntries),
      v.description('Absent if the child is not running or has no health check.'),
    ),
  ),
  next_try: v.optional(timestamp),
  /** For example `role mysql` or `child db`. */
  waiting_for: v.optional(v.array(v.string())),
  warnings: v.array(v.string()),
}

/** Exactly what this release writes. */
export const TaskStatusSchema = v.strictObject(statusEntries)

export type TaskStatus = InferReadonly<typeof TaskStatusSchema>

export type HealthStatus = NonNullable<TaskStatus['health']>['status']

/**
 * For reading what an older or newer node sends: unknown fields are kept, and states and times may
 * be any string.
 */
export const TolerantTaskStatusSchema = v.looseObject({
  ...statusEntries,
  state: v.string(),
  since: v.string(),
  restarts: v.optional(v.number()),
  crash_loop: v.optional(v.looseObject({ ...crashLoopEntries, last_exit_at: v.string() })),
  health: v.optional(v.looseObject({ ...healthEntries, status: v.string(), since: v.string() })),
  next_try: v.optional(v.string()),
})

/** Whether an exit with an error of its own is the end of the task. */
export const isNeverRetried = ({ policy, kills_only }: RestartPolicy): boolean =>
  policy === 'no' || kills_only === true
