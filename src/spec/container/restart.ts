import type { RestartPolicy, UnhealthyRestarts } from '../types.ts'
import { count, duration } from '../yaml/scalars.ts'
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

/** In Docker's words. YAML of older versions makes `false` of a `no` without quotes. */
export const restart = scalar<RestartPolicy>({
  expected: 'always, unless-stopped, on-failure, on-failure:3 or no',
  schema: {
    anyOf: [
      { type: 'string', pattern: '^(always|unless-stopped|no|on-failure(:\\d{1,4})?)$' },
      { enum: [false] },
    ],
  },
  parse: (found) => {
    const [, policy, times] = POLICY.exec(found) ?? []
    if (policy === undefined) return undefined
    if (times !== undefined && policy !== 'on-failure') {
      return new Hint('only on-failure has a number')
    }
    if (policy === 'false') return { policy: 'no' }
    return {
      policy: policy as RestartPolicy['policy'],
      // As in Docker, 0 is no limit.
      ...(Number(times) > 0 && { times: Number(times) }),
    }
  },
})

const DEFAULT: UnhealthyRestarts = { after: 60_000, times: 3 }

const fields: FieldSpecs<UnhealthyRestarts> = {
  after: { shape: duration, meaning: 'How long it may be unhealthy.' },
  times: { shape: count(1000), meaning: 'The maximum number of restarts in a row.' },
}

const short = scalar<UnhealthyRestarts>({
  expected: 'a duration such as 2m, or never',
  schema: { anyOf: [{ enum: ['never'] }, duration.schema] },
  parse: (found) => (found === 'never' ? { ...DEFAULT, times: 0 } : undefined),
})

/** When a child that stays unhealthy is restarted. */
export const restartUnhealthy: ValueParser<UnhealthyRestarts> = {
  expected: short.expected,
  schema: { anyOf: [short.schema, fieldsSchema(fields)] },
  read: (value) => {
    const line = scalarText(value)
    if (line === undefined) {
      const found = readFields<UnhealthyRestarts>(value, fields)
      return found && { ...DEFAULT, ...found }
    }
    if (!/^\d/.test(line)) return short.read(value)
    const after = duration.read(value)
    return after === undefined ? undefined : { ...DEFAULT, after }
  },
}

export const DEFAULT_UNHEALTHY_RESTARTS = DEFAULT
