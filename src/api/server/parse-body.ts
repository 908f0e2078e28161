import * as v from 'valibot'
import { HttpError } from './http-error.ts'

export type BodySchema = v.GenericSchema<object> & { entries: v.ObjectEntries }

/**
 * Validates a parsed JSON body against a `v.strictObject` schema. Throws HttpError `json`, or
 * `payload` if the invalid field is one of `payloadFields`.
 *
 * Returns the body itself, so defaults and transformations do not apply: valibot's output would
 * lose record keys such as `constructor`, which are legal tags, labels and service names.
 */
export const parseBody = <Schema extends BodySchema>(
  schema: Schema,
  body: unknown,
  payloadFields: readonly string[] = [],
): v.InferInput<Schema> => {
  // valibot's object schemas accept arrays.
  if (typeof body !== 'object' || body === null || Array.isArray(body)) {
    throw new HttpError('json', `expected an object with ${listFields(schema)}`)
  }
  const { issues } = v.safeParse(schema, body, { message: describeExpectation })
  if (!issues) return body

  // A misspelled field also causes a missing one; the misspelling is the more useful message.
  const unknownField = issues.find(({ expected }) => expected === 'never')
  if (unknownField) {
    const known = unknownField.path?.length === 1 ? `; expected ${listFields(schema)}` : ''
    throw new HttpError('json', `unknown field ${JSON.stringify(fieldPath(unknownField))}${known}`)
  }
  const [issue] = issues
  const code = payloadFields.includes(String(issue.path?.[0].key)) ? 'payload' : 'json'
  const isMissing = issue.path?.at(-1)?.origin === 'key'
  throw new HttpError(
    code,
    `${fieldPath(issue)}${isMissing ? ' is missing' : `: ${issue.message}`}`,
  )
}

const listFields = ({ entries }: BodySchema): string => Object.keys(entries).join(', ')

const fieldPath = (issue: v.BaseIssue<unknown>): string => (v.getDotPath(issue) ?? '').slice(0, 80)

/** Unlike valibot's default message, this does not quote the value, which may be large or secret. */
const describeExpectation = ({ expected, type }: v.BaseIssue<unknown>): string =>
  `expected ${expected ?? type}`
