const UNPRINTABLE = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/gu
// The lookahead spares the placeholder `SN1-...` in our own messages.
const TOKEN = /SN1-(?!\.\.\.(?:[\s,;]|$))[^\s"',;]*/gi
const MAX_QUOTED_LENGTH = 60

/**
 * Makes a string safe to print: escapes control and bidirectional characters, and masks anything
 * that looks like a join token, because errors end up in logs.
 */
export const sanitize = (text: string): string =>
  text.replace(TOKEN, 'SN1-(masked)').replace(UNPRINTABLE, escapeCharacter)

/** Sanitizes, truncates and quotes a value for a message. */
export const quoteValue = (text: string): string => {
  // Mask everything after the prefix before truncating: part of a token is still secret.
  const safe = sanitize(text.replace(/SN1-.*$/is, 'SN1-(masked)'))
  return `"${safe.length > MAX_QUOTED_LENGTH ? `${safe.slice(0, MAX_QUOTED_LENGTH)}...` : safe}"`
}

/** Describes a value that may be a malformed secret by its length only. */
export const maskValue = (text: string): string => `${text.length} masked characters`

/** Whether `text` is free of control and bidirectional characters. */
export const isPrintable = (text: string): boolean => text.search(UNPRINTABLE) < 0

const escapeCharacter = (character: string): string => {
  if (character === '\n') return '\\n'
  if (character === '\t') return '\\t'
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
