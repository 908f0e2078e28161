/** Returns the value of a variable, or undefined if it is unset. */
export type VariableLookup = (name: string) => string | undefined

export type VariableState = 'filled' | 'empty' | 'unset'

export const toVariableState = (value: string | null | undefined): VariableState =>
  value ? 'filled' : value === '' ? 'empty' : 'unset'

type InterpolationResult = { text: string } | { problem: string }

type InterpolationOptions = {
  lookup: VariableLookup
  /** Called for an unset variable that has no default. */
  onUnset?: (name: string) => void
  /** Gives such a variable a value instead, even a required one. */
  placeholder?: ((name: string) => string) | undefined
}

const NAME = /[A-Za-z_][A-Za-z0-9_]*/y

/**
 * Interpolates variables as Compose does: `$A`, `${A}`, `${A:-b}`, `${A-b}`, `${A:?why}`,
 * `${A?why}`, `${A:+b}` and `${A+b}`, also nested. `$$` is a literal dollar sign, as is a `$` that
 * starts none of these.
 */
export const interpolate = (text: string, options: InterpolationOptions): InterpolationResult => {
  let output = ''
  for (let offset = 0; offset < text.length; ) {
    const dollar = text.indexOf('$', offset)
    if (dollar < 0) return { text: output + text.slice(offset) }
    output += text.slice(offset, dollar)
    const next = text[dollar + 1]
    if (next === '$') {
      output += '$'
      offset = dollar + 2
      continue
    }
    if (next === undefined || !/[{A-Za-z_]/.test(next)) {
      output += '$'
      offset = dollar + 1
      continue
    }
    const end = next === '{' ? closingBrace(text, dollar + 2) : undefined
    const bare = next === '{' ? undefined : nameAt(text, dollar + 1)
    if (bare !== undefined) {
      output += lookUpOrEmpty(bare, options)
      offset = dollar + 1 + bare.length
      continue
    }
    const expanded =
      end === undefined ? undefined : expandBraced(text.slice(dollar + 2, end), options)
    if (end === undefined || expanded === undefined) return { problem: MALFORMED_VARIABLE }
    if ('problem' in expanded) return expanded
    output += expanded.text
    offset = end + 1
  }
  return { text: output }
}

const MALFORMED_VARIABLE =
  'found ${ that does not start a valid variable; for the literal text write $${'

const nameAt = (text: string, offset: number): string | undefined => {
  NAME.lastIndex = offset
  return NAME.exec(text)?.[0]
}

/** The offset of the brace that closes the one before `from`, or else of the last brace. */
export const closingBrace = (text: string, from: number): number | undefined => {
  let depth = 1
  for (let offset = from; offset < text.length; offset++) {
    if (text[offset] === '{') depth++
    if (text[offset] === '}') depth--
    if (depth === 0) return offset
  }
  const last = text.lastIndexOf('}')
  return last < from ? undefined : last
}

const lookUpOrEmpty = (name: string, options: InterpolationOptions): string => {
  const value = options.lookup(name) ?? options.placeholder?.(name)
  if (value === undefined) options.onUnset?.(name)
  return value ?? ''
}

/** Expands the inside of `${...}`. Undefined if it is malformed. */
const expandBraced = (
  inner: string,
  options: InterpolationOptions,
): InterpolationResult | undefined => {
  const name = nameAt(inner, 0)
  if (name === undefined) return undefined
  if (name === inner) return { text: lookUpOrEmpty(name, options) }
  const [, colon, operator, rest = ''] = /^(:?)([-?+])(.*)$/s.exec(inner.slice(name.length)) ?? []
  if (operator === undefined) return undefined
  const value = options.lookup(name)
  const isSet = value !== undefined && (colon === '' || value !== '')
  if (operator === '+') return isSet ? interpolate(rest, options) : { text: '' }
  if (isSet) return { text: value ?? '' }
  if (operator === '-') return interpolate(rest, options)
  if (options.placeholder) return { text: options.placeholder(name) }
  const message = interpolate(rest, options)
  const reason = 'text' in message && message.text !== '' ? `: ${message.text}` : ''
  return { problem: `the variable ${name} must be set${reason}` }
}
