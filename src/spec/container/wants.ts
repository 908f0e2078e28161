import type { SoftDependency } from '../types.ts'
import { recordOf, transform } from '../yaml/combinators.ts'
import { duration } from '../yaml/scalars.ts'
import { listOf, type ValueParser } from '../yaml/value-parser.ts'
import { listItems, mapEntries, report } from '../yaml/yaml-value.ts'
import { roleName } from './raw-child.ts'

const withoutWait = transform(listOf(roleName, { allowSingle: true }), (names) =>
  names.map((name) => ({ name, wait: 0 })),
)

const withWait = transform(recordOf('a map such as {db: 30s}', duration, roleName), (waits) =>
  Object.entries(waits).map(([name, wait]) => ({ name: name.trim(), wait })),
)

/** `[db]`, or `{db: 30s}` with the time to wait for each. */
export const wants: ValueParser<SoftDependency[]> = {
  expected: 'a list of roles and services, or a map such as {db: 30s}',
  schema: { anyOf: [withoutWait.schema, withWait.schema] },
  read: (value) => {
    if (listItems(value)?.some((item) => mapEntries(item)))
      return report(value, 'found a list of maps; write one map, such as {db: 30s, cache: 0s}')
    return (mapEntries(value) ? withWait : withoutWait).read(value)
  },
}
