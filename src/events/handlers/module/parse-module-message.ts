// Separate from `protocol.ts`, which the module host imports: that bundle must stay free of
// valibot.
import * as v from 'valibot'
import { HandlerError } from '../errors.ts'
import type { FromModule } from './protocol.ts'

const MAX_KEYS = 1_000
const MAX_KEY_LENGTH = 80

const id = v.pipe(v.number(), v.safeInteger())
const eventKey = v.pipe(v.string(), v.maxLength(MAX_KEY_LENGTH))

const lineSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.variant('type', [
    v.object({ type: v.literal('ready'), keys: v.pipe(v.array(eventKey), v.maxLength(MAX_KEYS)) }),
    v.object({ type: v.literal('broken'), message: v.string() }),
    v.object({ type: v.literal('pong') }),
    v.object({
      type: v.literal('done'),
      seq: id,
      answer: v.exactOptional(v.string()),
      error: v.exactOptional(v.string()),
    }),
    v.object({ type: v.literal('call'), id, method: v.string(), args: v.array(v.unknown()) }),
    v.object({ type: v.literal('cancel'), id }),
  ]),
)

/** Validates a line from a module, which runs the user's code. Throws HandlerError `wire`. */
export const parseModuleMessage = (line: string): FromModule => {
  const result = v.safeParse(lineSchema, line, { abortEarly: true })
  if (result.success) return result.output
  throw new HandlerError('wire', `the module sent ${JSON.stringify(line.slice(0, 80))}`)
}
