// `members` and `primary` in `x-serfnode`.
import { PRIMARY_PATH_PATTERN } from '../../service/members.ts'
import { MAX_REPLICAS } from '../../service/service-spec.ts'
import { integer, transform } from '../../yaml/combinators.ts'
import { boolean } from '../../yaml/scalars.ts'
import { scalar, shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import type { ServiceExtension } from '../model-parts.ts'
import { struct } from './values.ts'

type Members = NonNullable<ServiceExtension['members']>

/** A map without `needs` becomes `true`, because an empty map would count as absent. */
export const members: ValueParser<Members> = shortOrLong<Members>(
  boolean,
  transform(struct<{ needs?: number }>({ needs: integer(1, MAX_REPLICAS) }), ({ needs }) =>
    needs === undefined ? true : { needs },
  ),
)

const CHECK_TARGET = /^:([1-9]\d{0,4})(\/.*)?$/

export const splitCheckTarget = (text: string): { port: number; path: string } => {
  const [, port, path = '/'] = CHECK_TARGET.exec(text) ?? []
  return { port: Number(port), path }
}

const checkTarget = scalar({
  expected: 'a port and a path in quotes, such as ":8008/primary"',
  schema: { type: 'string', pattern: CHECK_TARGET.source },
  parse: (text) => {
    const { port, path } = splitCheckTarget(text)
    return port <= 65_535 && PRIMARY_PATH_PATTERN.test(path) ? text : undefined
  },
})

export const primary = struct<{ http: string }>({ http: checkTarget }, { required: ['http'] })
