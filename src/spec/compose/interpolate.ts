/** The value of a variable; undefined: it is not set. */
export type VariableLookup = (name: string) => string | undefined

export type InterpolationResult = { text: string } | { problem: string }

export type InterpolationOptions = {
  lookup: VariableLookup
  /** A variable that is not set, and for which the text has nothing instead. */
  onUnset?: (name: string) => void
}

const NAME = /[A-Za-z_][A-Za-z0-9_]*/y

/**
 * The text with its variables replaced as Compose does it: `$A`, `${A}`, `${A:-b}`, `${A-b}`, `${A:?why}`,
 * `${A?why}`, `${A:+b}`, `${A+b}`, one in another, and `$$` for a dollar. Before anything else a dollar is one.
 */
export const interpolate = (text: string, options: InterpolationOptions): InterpolationResult => {
  let made = ''
  for (let at = 0; at < text.length; ) {
    const dollar = text.indexOf('$', at)
    if (dollar < 0) return { text: made + text.slice(at) }
    made += text.slice(at, dollar)
    const next = text[dollar + 1]
    if (next === '$') {
      made += '$'
      at = dollar + 2
      continue
    }
    if (next === undefined || !/[{A-Za-z_]/.test(next)) {
      made += '$'
      at = dollar + 1
      continue
    }
    const end = next === '{' ? closingBrace(text, dollar + 2) : undefined
    const bare = next === '{' ? undefined : nameAt(text, dollar + 1)
    if (bare !== undefined) {
      made += valueNow(bare, options)
      at = dollar + 1 + bare.length
      continue
    }
    const found = end === undefined ? undefined : inBraces(text.slice(dollar + 2, end), options)
    if (end === undefined || found === undefined) return { problem: NOT_VALID }
    if ('problem' in found) return found
    made += found.text
    at = end + 1
  }
  return { text: made }
}

const NOT_VALID = 'found ${ that does not start a valid variable; for the literal text write $${'

const nameAt = (text: string, at: number): string | undefined => {
  NAME.lastIndex = at
  return NAME.exec(text)?.[0]
}

const closingBrace = (text: string, from: number): number | undefined => {
  let depth = 1
  for (let at = from; at < text.length; at++) {
    if (text[at] === '{') depth++
    if (text[at] === '}') depth--
    if (depth === 0) return at
  }
  return undefined
}

const valueNow = (name: string, { lookup, onUnset }: InterpolationOptions): string => {
  const value = lookup(name)
  if (value === undefined) onUnset?.(name)
  return value ?? ''
}

/** What stands between the braces; undefined: it is no variable. */
const inBraces = (
  inner: string,
  options: InterpolationOptions,
): InterpolationResult | undefined => {
  const name = nameAt(inner, 0)
  if (name === undefined) return undefined
  if (name === inner) return { text: valueNow(name, options) }
  const [, colon, sign, rest = ''] = /^(:?)([-?+])(.*)$/s.exec(inner.slice(name.length)) ?? []
  if (sign === undefined) return undefined
  const value = options.lookup(name)
  const isThere = value !== undefined && (colon === '' || value !== '')
  if (sign === '+') return isThere ? interpolate(rest, options) : { text: '' }
  if (isThere) return { text: value ?? '' }
  if (sign === '-') return interpolate(rest, options)
  const why = interpolate(rest, options)
  const reason = 'text' in why && why.text !== '' ? `: ${why.text}` : ''
  return { problem: `the variable ${name} must be set${reason}` }
}
