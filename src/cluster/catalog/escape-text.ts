/**
 * Makes untrusted text safe for terminals, logs and tables. Everything but printable ASCII is
 * escaped (`\n`, `\x1b`, `\u{430}`), and text longer than `max` is truncated.
 */
export const escapeText = (text: string, max = 128): string => {
  const head = text.length > max ? text.slice(0, max) : text
  const safe = head.replace(/[^\x20-\x5b\x5d-\x7e]/gu, escapeCharacter)
  return head === text ? safe : `${safe}...(${text.length})`
}

const SHORT_ESCAPES: Record<string, string> = {
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\\': '\\\\',
}

const escapeCharacter = (character: string): string => {
  const code = character.codePointAt(0) ?? 0
  const hex = code.toString(16)
  return SHORT_ESCAPES[character] ?? (code < 0x100 ? `\\x${hex.padStart(2, '0')}` : `\\u{${hex}}`)
}
