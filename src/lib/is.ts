/** Checks of data that others have sent. Fields that a check does not name may be there, too. */
export type Is = (value: unknown) => boolean

export const isMap = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

export const isText: Is = (value) => typeof value === 'string'
export const isFlag: Is = (value) => typeof value === 'boolean'
export const isNumber: Is = (value) => Number.isFinite(value)

export const isLike =
  (pattern: RegExp): Is =>
  (value) =>
    typeof value === 'string' && pattern.test(value)

export const isListOf =
  (is: Is): Is =>
  (value) =>
    Array.isArray(value) && value.every((one) => is(one))

export const isMapOf =
  (is: Is): Is =>
  (value) =>
    isMap(value) && Object.values(value).every((one) => is(one))

export const mayBe =
  (is: Is): Is =>
  (value) =>
    value === undefined || is(value)

export const hasFields = (fields: Readonly<Record<string, Is>>): Is => {
  const all = Object.entries(fields)
  return (value) => isMap(value) && all.every(([name, is]) => is(value[name]))
}
