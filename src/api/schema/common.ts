import * as v from 'valibot'
import { described, describedString } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { StepsSchema } from '../../views/schema/problem.ts'

export const IndexSchema = describedString('Send it as `watch` to wait for the next change.')

/** An error response. Streams that fail midway carry one in their last line. */
export const ProblemSchema = described(
  v.strictObject({
    type: describedString('`urn:serfnode:problem:<code>`'),
    title: v.string(),
    status: CountSchema,
    detail: v.string(),
    code: describedString('A stable, machine-readable code.'),
    cause: v.optional(describedString('`detail` without the advice that is in `steps`.')),
    steps: StepsSchema,
    reason_code: v.optional(describedString('Why a promotion is refused, such as `no-majority`.')),
  }),
  'Problem details (RFC 9457).',
)
