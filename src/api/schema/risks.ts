import * as v from 'valibot'
import { described } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { ImpactSchema, RiskSchema } from '../../views/schema/risk.ts'
import { IndexSchema } from './common.ts'

const DigestSchema = v.pipe(v.string(), v.regex(/^[0-9a-f]{0,64}$/))

export const RisksSchema = v.strictObject({
  index: IndexSchema,
  hosts: described(CountSchema, 'The number of hosts. With one, `risks` is empty.'),
  risks: v.array(RiskSchema),
  impacts: v.optional(
    described(
      v.array(ImpactSchema),
      'For each running service, in its worst case. Absent from 1.18.0.',
    ),
  ),
  reported: described(DigestSchema, 'The digest of the risks that a command has shown last.'),
})

export const RisksReportedSchema = v.strictObject({
  digest: described(DigestSchema, 'Empty if there were none.'),
})
