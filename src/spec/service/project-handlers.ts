// The handlers of a Compose project in the form that hosts store and share, with their code.
import * as v from 'valibot'
import { IntegerSchema, readonlyArray } from '../../lib/json-schemas.ts'
import { parseEventKey } from '../event-names.ts'

export const MAX_PROJECT_HANDLERS = 16
export const MAX_HANDLER_CONCURRENCY = 16

export const ProjectHandlerSchema = v.object({
  /** Its path from the project's folder. */
  name: v.pipe(v.string(), v.regex(/^\P{C}{1,255}$/u)),
  events: readonlyArray(
    v.pipe(
      v.string(),
      v.check((key) => parseEventKey(key) === key),
    ),
  ),
  /** Present for a module: the extension of its file, which tells Node.js how to load it. */
  module: v.optional(v.picklist(['ts', 'mts', 'cts', 'js', 'mjs', 'cjs'])),
  /** In base64. */
  content: v.string(),
  run_on: v.picklist(['all', 'one']),
  /** In milliseconds. */
  timeout: v.optional(v.pipe(v.number(), v.minValue(100), v.maxValue(2 ** 31 - 1))),
  concurrency: v.optional(
    v.pipe(IntegerSchema, v.minValue(1), v.maxValue(MAX_HANDLER_CONCURRENCY)),
  ),
  docker_socket: v.optional(v.boolean()),
})

export type ProjectHandler = v.InferOutput<typeof ProjectHandlerSchema>

export const ProjectHandlersSchema = v.pipe(
  v.array(ProjectHandlerSchema),
  v.maxLength(MAX_PROJECT_HANDLERS),
)
