import * as v from 'valibot'

/** Adds the description that the OpenAPI document shows. */
export const described = <Schema extends v.GenericSchema>(schema: Schema, description: string) =>
  v.pipe(schema, v.description(description))

export const describedString = (description: string) => described(v.string(), description)

export const CountSchema = v.pipe(v.number(), v.integer(), v.minValue(0))

export const TimestampSchema = v.pipe(v.string(), v.isoTimestamp())

export const IndexSchema = describedString('Send it as `watch` to wait for the next change.')

/** An error response. Streams that fail midway carry one in their last line. */
export const ProblemSchema = described(
  v.strictObject({
    type: describedString('`urn:serfnode:problem:<code>`'),
    title: v.string(),
    status: CountSchema,
    detail: v.string(),
    code: describedString('A stable, machine-readable code.'),
  }),
  'Problem details (RFC 9457).',
)
