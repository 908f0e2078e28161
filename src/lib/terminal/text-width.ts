const WIDE_CHAR =
  /[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Hangul}\p{Emoji_Presentation}\uff01-\uff60]/u

/** The number of terminal columns that `text` takes. */
export const displayWidth = (text: string): number => {
  let width = 0
  for (const char of text) width += WIDE_CHAR.test(char) ? 2 : /\p{Mn}/u.test(char) ? 0 : 1
  return width
}

/** The longest prefix of `text` that fits in `width` columns. */
const fittingPrefix = (text: string, width: number): string => {
  let prefix = ''
  let used = 0
  for (const char of text) {
    used += displayWidth(char)
    if (used > width) break
    prefix += char
  }
  return prefix
}

/** Shortens `text` to `width` columns, ending in an ellipsis. */
export const truncate = (text: string, width: number): string => {
  if (displayWidth(text) <= width) return text
  return width > 0 ? `${fittingPrefix(text, width - 1)}…` : ''
}

/** Like `truncate`, but keeps the end in place of the start. */
export const truncateStart = (text: string, width: number): string =>
  reverse(truncate(reverse(text), width))

const reverse = (text: string): string => [...text].reverse().join('')

/** Like `truncate`, but keeps the end too: names often differ only there. */
export const truncateMiddle = (text: string, width: number): string => {
  if (displayWidth(text) <= width || width < 5) return truncate(text, width)
  const end = Math.floor((width - 1) / 2)
  const backwards = fittingPrefix(reverse(text), end)
  return `${fittingPrefix(text, width - 1 - end)}…${reverse(backwards)}`
}

/** Wraps `text` at `width` columns, between words where possible. */
export const wrap = (text: string, width: number): string[] => {
  const lines: string[] = []
  for (let word of text.split(' ').filter(Boolean)) {
    const last = lines.at(-1)
    if (last !== undefined && displayWidth(last) + 1 + displayWidth(word) <= width) {
      lines[lines.length - 1] = `${last} ${word}`
      continue
    }
    while (displayWidth(word) > width) {
      // A character wider than the screen gets its own line.
      const part = fittingPrefix(word, width) || (word.match(/^./su)?.[0] ?? '')
      lines.push(part)
      word = word.slice(part.length)
    }
    if (word) lines.push(word)
  }
  return lines
}
