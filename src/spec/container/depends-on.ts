import { isMap } from 'yaml'
import type { ChildDependency } from '../types.ts'
import { boolean, matching, oneOf } from '../yaml/scalars.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  type Located,
  listOf,
  readFields,
  type ValueParser,
} from '../yaml/value-parser.ts'
import { isNull, mapEntries, reportInvalid } from '../yaml/yaml-value.ts'

/** As written; one that is not `required` may be missing. */
export type RawDependency = ChildDependency & { required: boolean }

type Long = { condition: ChildDependency['condition']; required: boolean }

const EXPECTED = 'children beside it as a list, or as a map with a condition for each'
const CONDITIONS = ['service_started', 'service_healthy', 'service_completed_successfully'] as const

const name = matching('the name of a child beside it', /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}$/)

const fields: FieldSpecs<Long> = {
  condition: { shape: oneOf(CONDITIONS), meaning: 'What must be true of it first.' },
  required: { shape: boolean, meaning: 'false: the child does not have to exist.' },
}

const advice = { restart: 'leave it out, a child is not restarted when its dependency is' }

/** Compose's `depends_on`, short and long. */
export const dependsOn: ValueParser<Located<RawDependency>[]> = {
  expected: EXPECTED,
  schema: {
    anyOf: [
      { type: 'string' },
      { type: 'array', items: name.schema },
      { type: 'object', additionalProperties: { anyOf: [fieldsSchema(fields), { type: 'null' }] } },
    ],
  },
  read: (value) => {
    const usual = { condition: 'service_started' as const, required: true }
    if (!isMap(value.node)) {
      return listOf(atName, { orOne: true })
        .read(value)
        ?.map(({ is, at }) => ({ is: { child: is, ...usual }, at }))
    }
    return (mapEntries(value) ?? []).flatMap(({ key, at, value: below }) => {
      const long = isNull(below) ? {} : readFields<Long>(below, fields, { advice })
      if (name.read(at) === undefined || long === undefined) return []
      return [{ is: { child: key, ...usual, ...long }, at }]
    })
  },
}

const atName: ValueParser<Located<string>> = {
  ...name,
  read: (value) => {
    const is = name.read(value)
    return is === undefined ? reportInvalid(value, EXPECTED) : { is, at: value }
  },
}
