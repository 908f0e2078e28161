export const NOT_REPLACED = 'variables are not interpolated here: write the value itself'
export const COLON_INSIDE = 'a value that has a colon and a space in it must be in quotes'

/**
 * Guesses the typo in a rejected string, for parsers that have no hint of their own. `isPlain`
 * means that the string is unquoted in the YAML.
 */
export const findTypo = (text: string, isPlain: boolean): string | undefined => {
  if (/\$(?:\{|[A-Z])/.test(text)) return NOT_REPLACED
  if (!isPlain) return undefined
  if (/^[“”„‘’‚]/.test(text)) return `“ and ” are not YAML quotes; quote with " or '`
  if (/^-[^\s\d-]/.test(text)) return 'a space is missing after "-"'
  return hasUnicodeSpace(text) ? 'there is a no-break space in it' : undefined
}

/** Like `findTypo`, for a string where a map was expected. Only a key from `names` is echoed. */
export const findTypoInMap = (text: string, names: readonly string[]): string | undefined => {
  const [, key = '', sign] = /^([\w.]+)([:=])\S/.exec(text) ?? []
  if (sign === '=') return 'write "NAME: value", or "- " before each'
  if (sign === ':') return `a space is missing after "${names.includes(key) ? key : ''}:"`
  return findTypo(text, true)
}

/** Characters that look like a space, or are invisible, but are not whitespace to YAML. */
const UNICODE_SPACES = '\\u00a0\\u2000-\\u200d\\u202f\\u2060\\u3000\\ufeff'

export const NO_BREAK_SPACE = 'found a no-break space, expected a plain one; type it again'

export const hasUnicodeSpaceAtEdge = (text: string): boolean => AT_EDGE.test(text)

export const hasUnicodeSpace = (text: string): boolean => ANYWHERE.test(text)

/** The index of a Unicode space in the indentation of a line or right after its key, or -1. */
export const findUnicodeSpace = (line: string): number => {
  const [before = ''] = IN_INDENT_OR_AFTER_KEY.exec(line) ?? []
  return before.length - 1
}

const ANYWHERE = new RegExp(`[${UNICODE_SPACES}]`)
const AT_EDGE = new RegExp(`^[${UNICODE_SPACES}]|[${UNICODE_SPACES}]$`)
const IN_INDENT_OR_AFTER_KEY = new RegExp(`^(?:[ -]*|[^:]*:)[${UNICODE_SPACES}]`)
