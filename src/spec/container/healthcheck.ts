import { isSeq } from 'yaml'
import type { HealthCheck } from '../types.ts'
import { boolean, count, duration, string } from '../yaml/scalars.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  listOf,
  readFields,
  type ValueParser,
} from '../yaml/value-parser.ts'
import { report, reportInvalid, scalarText } from '../yaml/yaml-value.ts'

type RawHealthCheck = HealthCheck & { disable: boolean }

const KINDS = ['NONE', 'CMD', 'CMD-SHELL']
const EXPECTED = 'a command, or a list that begins with CMD, CMD-SHELL or NONE'

const words = listOf(string('a word of the command'))

/** A string is run by the image's shell, as in Compose. */
const test: ValueParser<string[]> = {
  expected: EXPECTED,
  schema: { type: ['string', 'array'], items: { type: ['string', 'number', 'boolean'] } },
  read: (value) => {
    const line = scalarText(value)
    if (line) return ['CMD-SHELL', line]
    if (!isSeq(value.node)) return reportInvalid(value, EXPECTED)
    const command = words.read(value) ?? []
    const [kind = '', ...rest] = command
    if (!KINDS.includes(kind)) {
      return report(value, `found a list that begins with "${kind}", expected ${EXPECTED}`)
    }
    const isComplete = kind === 'NONE' ? rest.length === 0 : rest.length > 0
    return isComplete
      ? command
      : report(value, `expected a command after ${kind}, and none after NONE`)
  },
}

export const healthFields: FieldSpecs<RawHealthCheck> = {
  test: { parser: test, description: 'The command to run. Exit code 0 means healthy.' },
  interval: { parser: duration, description: 'The time between checks.' },
  timeout: { parser: duration, description: 'A check that takes longer than this fails.' },
  retries: {
    parser: count(100),
    description: 'The number of consecutive failures that make the child unhealthy.',
  },
  start_period: {
    parser: duration,
    description: 'How long after a start failures are not counted.',
  },
  start_interval: {
    parser: duration,
    description: 'The time between checks during the start period.',
  },
  disable: { parser: boolean, description: "Disables the health check, including the image's." },
}

/** Compose's `healthcheck`. Omitted fields keep the image's values. */
export const healthcheck: ValueParser<HealthCheck> = {
  expected: 'a map with test, interval, timeout and retries',
  schema: fieldsSchema(healthFields),
  read: (value) => {
    const fields = readFields<RawHealthCheck>(value, healthFields)
    if (fields === undefined) return undefined
    const { disable, ...check } = fields
    return disable ? { test: ['NONE'] } : check
  },
}
