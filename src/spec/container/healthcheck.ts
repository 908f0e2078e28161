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

type Written = HealthCheck & { disable: boolean }

const KINDS = ['NONE', 'CMD', 'CMD-SHELL']
const EXPECTED = 'a command, or a list that begins with CMD, CMD-SHELL or NONE'

const words = listOf(string('a word of the command'))

/** A text is run by the shell of the image, as in Compose. */
const test: ValueParser<string[]> = {
  expected: EXPECTED,
  schema: { type: ['string', 'array'], items: { type: ['string', 'number', 'boolean'] } },
  read: (value) => {
    const line = scalarText(value)
    if (line) return ['CMD-SHELL', line]
    if (!isSeq(value.node)) return reportInvalid(value, EXPECTED)
    const found = words.read(value) ?? []
    const [kind = '', ...rest] = found
    if (!KINDS.includes(kind)) {
      return report(value, `found a list that begins with "${kind}", expected ${EXPECTED}`)
    }
    const isWhole = kind === 'NONE' ? rest.length === 0 : rest.length > 0
    return isWhole ? found : report(value, `expected a command after ${kind}, and none after NONE`)
  },
}

export const healthFields: FieldSpecs<Written> = {
  test: { shape: test, meaning: 'The command; it exits with code 0 if the child is healthy.' },
  interval: { shape: duration, meaning: 'Time between two checks.' },
  timeout: { shape: duration, meaning: 'A check that takes longer has failed.' },
  retries: { shape: count(100), meaning: 'So many failures in a row make the child unhealthy.' },
  start_period: { shape: duration, meaning: 'Failures in this time after a start do not count.' },
  start_interval: { shape: duration, meaning: 'Time between two checks in the start period.' },
  disable: { shape: boolean, meaning: "true: the image's own check is not run either." },
}

/** Compose's `healthcheck`. What is not written is as the image has it. */
export const healthcheck: ValueParser<HealthCheck> = {
  expected: 'a map with test, interval, timeout and retries',
  schema: fieldsSchema(healthFields),
  read: (value) => {
    const found = readFields<Written>(value, healthFields)
    if (found === undefined) return undefined
    const { disable, ...check } = found
    return disable ? { test: ['NONE'] } : check
  },
}
