import type { RestartPolicy, UnhealthyRestarts } from '../types.ts'
import { integer } from '../yaml/combinators.ts'
import { duration } from '../yaml/scalars.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  Hint,
  readFields,
  scalar,
  type ValueParser,
} from '../yaml/value-parser.ts'
import { scalarText } from '../yaml/yaml-value.ts'

const POLICY = /^(always|unless-stopped|on-failure|no|false)(?::(\d{1,4}))?$/

/**
 * Docker's restart policies. `false` is accepted because YAML 1.1 turns an unquoted `no` into it.
 */
export const restart = scalar<RestartPolicy>({
  expected: 'always, unless-stopped, on-failure, on-failure:3 or no',
  schema: {
    anyOf: [
      { type: 'string', pattern: '^(always|unless-stopped|no|on-failure(:\\d{1,4})?)$' },
      { enum: [false] },
    ],
  },
  parse: (text) => {
    const [, policy, times] = POLICY.exec(text) ?? []
    if (policy === undefined) return undefined
    if (times !== undefined && policy !== 'on-failure') {
      return new Hint('only on-failure takes a retry count')
    }
    if (policy === 'false') return { policy: 'no' }
    return {
      policy: policy as RestartPolicy['policy'],
      // As in Docker, 0 means unlimited.
      ...(Number(times) > 0 && { times: Number(times) }),
    }
  },
})

export const DEFAULT_UNHEALTHY_RESTARTS: UnhealthyRestarts = { after: 60_000, times: 3 }

const fields: FieldSpecs<UnhealthyRestarts> = {
  after: { parser: duration, description: 'How long the child may stay unhealthy.' },
  times: { parser: integer(0, 1000), description: 'The maximum number of restarts in a row.' },
}

const short = scalar<UnhealthyRestarts>({
  expected: 'a duration such as 2m, or never',
  schema: { anyOf: [{ enum: ['never'] }, duration.schema] },
  parse: (text) => (text === 'never' ? { ...DEFAULT_UNHEALTHY_RESTARTS, times: 0 } : undefined),
})

/** `restart_unhealthy`: a duration, `never`, or a map with `after` and `times`. */
export const restartUnhealthy: ValueParser<UnhealthyRestarts> = {
  expected: short.expected,
  schema: { anyOf: [short.schema, fieldsSchema(fields)] },
  read: (value) => {
    const text = scalarText(value)
    if (text === undefined) {
      const overrides = readFields<UnhealthyRestarts>(value, fields)
      return overrides && { ...DEFAULT_UNHEALTHY_RESTARTS, ...overrides }
    }
    if (!/^\d/.test(text)) return short.read(value)
    const after = duration.read(value)
    return after === undefined ? undefined : { ...DEFAULT_UNHEALTHY_RESTARTS, after }
  },
}
