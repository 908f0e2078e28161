import { NOT_REPLACED } from './dollars.ts'
import { hasUnicodeSpace } from './strange-space.ts'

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
