// Characters that could move a terminal's cursor, change its colours or reorder its text: controls
// (Cc), format characters such as bidi overrides and zero-width ones (Cf), line separators, lone
// surrogates and private use.
const UNSAFE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}\p{Co}]/gu

const escapeChar = (char: string): string => {
  const code = char.codePointAt(0) ?? 0
  return code < 0x100
    ? `\\x${code.toString(16).padStart(2, '0')}`
    : `\\u{${code.toString(16).padStart(4, '0')}}`
}

/**
 * Escapes text from a member, child or engine for one line of a terminal. The names and tags of
 * other members can contain anything.
 */
export const printable = (text: string): string => text.replace(UNSAFE, escapeChar)

/** Like `printable`, but keeps newlines and tabs. */
export const printableLines = (text: string): string =>
  text.replace(UNSAFE, (char) => (char === '\n' || char === '\t' ? char : escapeChar(char)))
