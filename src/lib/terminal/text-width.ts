import measure from 'fast-string-truncated-width'
import { wrapAnsi } from 'fast-wrap-ansi'

/** The number of terminal columns that `text` takes. */
export const displayWidth = (text: string): number => measure(text).width

/** Shortens `text` to `limit` columns, ending in an ellipsis. */
export const truncate = (text: string, limit: number, ellipsis = '…'): string => {
  const { index, ellipsed } = measure(text, { limit, ellipsis })
  return text.slice(0, index) + (ellipsed ? ellipsis : '')
}

const reverse = (text: string): string => [...text].reverse().join('')

/** Like `truncate`, but keeps the end in place of the start. */
export const truncateStart = (text: string, limit: number, ellipsis?: string): string =>
  reverse(truncate(reverse(text), limit, ellipsis))

/** Like `truncate`, but keeps the end too: names often differ only there. */
export const truncateMiddle = (text: string, limit: number): string => {
  if (displayWidth(text) <= limit || limit < 5) return truncate(text, limit)
  const end = Math.floor((limit - 1) / 2)
  return truncate(text, limit - end) + truncateStart(text, end, '')
}

/** Wraps `text` at `width` columns, between words where possible. */
export const wrap = (text: string, width: number): string[] =>
  wrapAnsi(text, width, { hard: true }).split('\n').filter(Boolean)
