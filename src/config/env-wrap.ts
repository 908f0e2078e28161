/**
 * Whether the lines after a value may still belong to it, though it has no quotes. `refused`: one
 * of them was found already.
 */
export type Continuation = 'long' | 'words' | 'joined' | 'pem' | 'refused' | undefined

/** What an unquoted value leaves open: it was wrapped, or goes on after a backslash. */
export const continuationAfter = (value: string): Continuation => {
  if (value.endsWith('\\')) return 'joined'
  if (/^-----BEGIN (?!.*-----END )/.test(value)) return 'pem'
  if (/[\w+/-]{32}$/.test(value)) return 'long'
  return /\s/.test(value) ? 'words' : undefined
}

/** Whether a `NAME` without a value is a part of some value, and not to be taken for a name. */
export const isValueFragment = (name: string, open: Continuation): boolean => {
  if (!/^[\p{L}_][\p{L}\p{N}_.[\]-]*$/u.test(name)) return true
  if (name.split(/[_.-]/).some((word) => word.length > LONGEST_WORD)) return true
  if (open === 'words') return /^\p{L}\p{Ll}+$/u.test(name)
  if (open === 'joined') return !/^[A-Z][A-Z0-9_]*$/.test(name)
  return open === 'long' ? !USUAL.test(name) : open !== undefined
}

/** As isNoBareName, for `NAME=` with nothing, or only another `=`, behind it: the end of base64. */
export const isBase64Padding = (name: string, rest: string, open: Continuation): boolean => {
  if (rest !== '' && rest !== '=') return false
  if (/^[A-Za-z0-9+/]*[+/][A-Za-z0-9+/]*$/.test(name) && rest === '=') return true
  const isWhole = (name.length + 1 + rest.length) % 4 === 0 && /^[A-Za-z0-9+/]+$/.test(name)
  return open !== undefined && isWhole && (rest === '=' || !USUAL.test(name))
}

const LONGEST_WORD = 32

// NAME_2, name, some_name or someName; a piece of base64 is hardly ever one of these.
const USUAL = /^(?:[A-Z][A-Z0-9_]*|[a-z][a-z0-9]*(?:_[a-z0-9]+)+|[a-z]{2,}(?:[A-Z][a-z]+)*)$/
