type Schema = { readonly [key: string]: unknown }

/**
 * Whether `schema` accepts `value`. Implements only the draft 7 keywords that we use, and throws on
 * any other, so that a check never passes because a keyword was skipped.
 */
export const accepts = (schema: Schema, value: unknown, root: Schema = schema): boolean =>
  Object.entries(schema).every(([keyword, rule]) => {
    const check = keywords[keyword]
    if (check === undefined) throw new Error(`unsupported schema keyword "${keyword}"`)
    return check(rule as never, value, root, schema)
  })

type Check = (rule: never, value: unknown, root: Schema, schema: Schema) => boolean

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const typeOf = (value: unknown): string => {
  if (value === null) return 'null'
  return Array.isArray(value) ? 'array' : typeof value
}

const isType = (type: string, value: unknown): boolean =>
  type === 'integer' ? Number.isInteger(value) : type === typeOf(value)

const keywords: Record<string, Check> = {
  $schema: () => true,
  title: () => true,
  description: () => true,
  definitions: () => true,
  $ref: (path: string, value, root) => {
    const name = path.replace('#/definitions/', '')
    return accepts((root['definitions'] as Record<string, Schema>)[name]!, value, root)
  },
  type: (types: string | string[], value) => [types].flat().some((type) => isType(type, value)),
  enum: (values: unknown[], value) => values.includes(value),
  pattern: (source: string, value) =>
    typeof value !== 'string' || new RegExp(source, 'u').test(value),
  minimum: (min: number, value) => typeof value !== 'number' || value >= min,
  maximum: (max: number, value) => typeof value !== 'number' || value <= max,
  minProperties: (min: number, value) => !isObject(value) || Object.keys(value).length >= min,
  maxProperties: (max: number, value) => !isObject(value) || Object.keys(value).length <= max,
  anyOf: (schemas: Schema[], value, root) => schemas.some((entry) => accepts(entry, value, root)),
  items: (item: Schema, value, root) =>
    !Array.isArray(value) || value.every((entry) => accepts(item, entry, root)),
  required: (names: string[], value) =>
    !isObject(value) || names.every((name) => Object.hasOwn(value, name)),
  properties: (properties: Record<string, Schema>, value, root) =>
    !isObject(value) ||
    Object.entries(properties).every(
      ([name, entry]) => !Object.hasOwn(value, name) || accepts(entry, value[name], root),
    ),
  patternProperties: (patterns: Record<string, Schema>, value, root) =>
    !isObject(value) ||
    Object.entries(patterns).every(([source, entry]) =>
      Object.entries(value).every(
        ([name, property]) => !new RegExp(source, 'u').test(name) || accepts(entry, property, root),
      ),
    ),
  additionalProperties: (rule: boolean | Schema, value, root, schema) => {
    if (!isObject(value)) return true
    const patterns = Object.keys((schema['patternProperties'] as object | undefined) ?? {})
    const others = Object.keys(value).filter(
      (name) =>
        !Object.hasOwn((schema['properties'] as object | undefined) ?? {}, name) &&
        !patterns.some((source) => new RegExp(source, 'u').test(name)),
    )
    if (typeof rule === 'boolean') return rule || others.length === 0
    return others.every((name) => accepts(rule, value[name], root))
  },
}
