export const NOT_REPLACED = 'variables are not replaced here: write the value itself'
export const COLON_INSIDE = 'a value that has a colon and a space in it must be in quotes'

/**
 * What may be wrong with a refused text, when its own check has nothing to say; `isPlain`: it stands
 * in YAML without quotes.
 */
export const findTypo = (text: string, isPlain: boolean): string | undefined => {
  if (/\$(?:\{|[A-Z])/.test(text)) return NOT_REPLACED
  if (!isPlain) return undefined
  if (/^[“”„‘’‚]/.test(text)) return `“ and ” are not YAML quotes; quote with " or '`
  if (/^-[^\s\d-]/.test(text)) return 'a space is missing after "-"'
  return hasUnicodeSpace(text) ? 'there is a no-break space in it' : undefined
}

/** The same for a text where a map was expected; of the text only one of `names` is shown. */
export const findTypoInMap = (text: string, names: readonly string[]): string | undefined => {
  const [, key = '', sign] = /^([\w.]+)([:=])\S/.exec(text) ?? []
  if (sign === '=') return 'write "NAME: value", or "- " before each'
  if (sign === ':') return `a space is missing after "${names.includes(key) ? key : ''}:"`
  return findTypo(text, true)
}

/** Spaces that look like others, or like nothing, but are letters to YAML. */
const STRANGE = '\\u00a0\\u2000-\\u200d\\u202f\\u2060\\u3000\\ufeff'

export const NO_BREAK_SPACE = 'found a no-break space, expected a plain one; type it again'

/** Whether one is at either end of the text. */
export const hasUnicodeSpaceAtEdge = (text: string): boolean => ENDS.test(text)

export const hasUnicodeSpace = (text: string): boolean => ANYWHERE.test(text)

/** Where one stands in a line in place of indentation, or after a key; -1: nowhere. */
export const findUnicodeSpace = (line: string): number => {
  const [before = ''] = IN_PLACE.exec(line) ?? []
  return before.length - 1
}

const ANYWHERE = new RegExp(`[${STRANGE}]`)
const ENDS = new RegExp(`^[${STRANGE}]|[${STRANGE}]$`)
const IN_PLACE = new RegExp(`^(?:[ -]*|[^:]*:)[${STRANGE}]`)
