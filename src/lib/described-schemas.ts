// Building blocks for the schemas of JSON that this program sends, and documents.
import * as v from 'valibot'

/** Adds the description that the OpenAPI document shows. */
export const described = <Schema extends v.GenericSchema>(schema: Schema, description: string) =>
  v.pipe(schema, v.description(description))

export const describedString = (description: string) => described(v.string(), description)

export const TimestampSchema = v.pipe(v.string(), v.isoTimestamp())

export type DeepReadonly<T> = T extends object
  ? { readonly [Key in keyof T]: DeepReadonly<T[Key]> }
  : T

export type InferReadonly<Schema extends v.GenericSchema> = DeepReadonly<v.InferOutput<Schema>>
