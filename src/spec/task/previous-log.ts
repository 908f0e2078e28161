// The log of a container that was replaced or has failed, as a host stores and serves it.
import * as v from 'valibot'
import { described, describedString, type InferReadonly } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'

export const PreviousLogSchema = v.object({
  id: describedString('The id of the container.'),
  container: v.string(),
  project: v.string(),
  service: v.string(),
  number: CountSchema,
  hook: v.optional(describedString('For the container of a hook: its name.')),
  version: v.string(),
  release: v.optional(CountSchema),
  release_id: v.optional(describedString('The `id` in `/v1/releases`.')),
  created: v.string(),
  ended: v.optional(v.string()),
  exit_code: v.optional(v.number()),
  ending: describedString('How it ended, for people.'),
  failed: v.boolean(),
  removed: described(v.boolean(), 'The engine no longer has the container.'),
  truncated: v.optional(
    described(v.boolean(), 'Earlier lines of the requested range are not kept.'),
  ),
  problem: v.optional(describedString('Why the log could not be read to its end.')),
  lines: v.array(
    v.object({ time: v.string(), stream: v.picklist(['stdout', 'stderr']), text: v.string() }),
  ),
})

export type PreviousLog = InferReadonly<typeof PreviousLogSchema>

/** The times are Unix seconds. With `tail: 0` it only lists the containers. */
export type PreviousLogQuery = Partial<
  Record<'project' | 'service' | 'id', string | undefined> &
    Record<'tail' | 'since' | 'until', number | undefined>
>

export type PreviousLogSource = {
  read(query: PreviousLogQuery): AsyncIterable<PreviousLog>
  /** Without `services`, deletes the saved logs of the whole project. */
  delete(project: string, services?: readonly string[]): Promise<void>
}
