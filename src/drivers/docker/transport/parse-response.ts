// Validation of the engine's JSON responses. Docker versions and Podman differ in many details, so
// the schemas check only the fields that we cannot work without, and pass the others through.
import * as v from 'valibot'
import { isJsonObject } from '../../../lib/json-schemas.ts'
import { DockerError } from '../errors.ts'
import { malformedError } from './wire-errors.ts'

/** An object with at least these fields. Unlike `v.looseObject` alone, it rejects arrays. */
export const engineObject = <Entries extends v.ObjectEntries>(entries: Entries) =>
  v.pipe(v.custom<object>(isJsonObject), v.looseObject(entries))

/** An object of which only `entries` are checked; the rest of `Type` is taken on trust. */
export const engineDocument = <Type>(entries: { [Key in keyof Type]?: v.GenericSchema }) =>
  engineObject(entries as v.ObjectEntries) as v.GenericSchema as v.GenericSchema<unknown, Type>

/** The engine sends an empty list as null. */
export const engineList = <Item extends v.GenericSchema>(item: Item) =>
  v.nullish(v.array(item), () => [])

/** Unchecked fields that the engine may omit or set to null. */
export const MapOrEmptySchema = v.nullish(v.unknown(), () => ({}))
export const ListOrEmptySchema = v.nullish(v.unknown(), () => [])

/** The response to a call that creates something. */
export const CreatedSchema = engineObject({ Id: v.string() })

/** Throws DockerError `malformed`, naming the first field that does not match the schema. */
export const parseResponse = <Schema extends v.GenericSchema>(
  operation: string,
  schema: Schema,
  response: unknown,
): v.InferOutput<Schema> => {
  if (response === undefined) throw malformedError(operation, 'the response is empty', '')
  const result = v.safeParse(schema, response, { abortEarly: true })
  if (result.success) return result.output
  throw new DockerError('malformed', `${operation}: ${describeIssue(result.issues[0])}`)
}

const describeIssue = (issue: v.BaseIssue<unknown>): string => {
  const field = v.getDotPath(issue) ?? 'the response'
  if (issue.input === undefined) return `${field} is missing`
  const expected = issue.type === 'custom' ? 'object' : issue.type
  return `expected ${field} to be ${expected}, got ${jsonType(issue.input)}`
}

const jsonType = (value: unknown): string => {
  if (value === null) return 'null'
  return Array.isArray(value) ? 'array' : typeof value
}
