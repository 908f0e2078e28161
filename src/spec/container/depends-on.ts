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

/** A parsed dependency. If it is not `required`, the child does not have to exist. */
export type RawDependency = ChildDependency & { required: boolean }

type DependencyOptions = { condition: ChildDependency['condition']; required: boolean }

const EXPECTED = 'a list of other children, or a map with a condition for each'
const CONDITIONS = ['service_started', 'service_healthy', 'service_completed_successfully'] as const

const childName = matching('the name of another child', /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}$/)

const fields: FieldSpecs<DependencyOptions> = {
  condition: { parser: oneOf(CONDITIONS), description: 'The state to wait for.' },
  required: { parser: boolean, description: 'If false, the dependency does not have to exist.' },
}

const hints = { restart: 'remove it: a child is not restarted when its dependency is' }

/** Compose's `depends_on`, in short and long syntax. */
export const dependsOn: ValueParser<Located<RawDependency>[]> = {
  expected: EXPECTED,
  schema: {
    anyOf: [
      { type: 'string' },
      { type: 'array', items: childName.schema },
      { type: 'object', additionalProperties: { anyOf: [fieldsSchema(fields), { type: 'null' }] } },
    ],
  },
  read: (value) => {
    const defaults = { condition: 'service_started' as const, required: true }
    if (!isMap(value.node)) {
      return listOf(locatedChildName, { allowSingle: true })
        .read(value)
        ?.map(({ parsed, at }) => ({ parsed: { child: parsed, ...defaults }, at }))
    }
    return (mapEntries(value) ?? []).flatMap(({ key, at, value: entryValue }) => {
      const long = isNull(entryValue)
        ? {}
        : readFields<DependencyOptions>(entryValue, fields, { hints })
      if (childName.read(at) === undefined || long === undefined) return []
      return [{ parsed: { child: key, ...defaults, ...long }, at }]
    })
  },
}

const locatedChildName: ValueParser<Located<string>> = {
  ...childName,
  read: (value) => {
    const parsed = childName.read(value)
    return parsed === undefined ? reportInvalid(value, EXPECTED) : { parsed, at: value }
  },
}
