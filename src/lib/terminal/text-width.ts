import { takeWhile } from 'es-toolkit'
import stringWidth from 'fast-string-width'

/** The number of terminal columns that `text` takes. */
export const displayWidth = (text: string): number => stringWidth(text)

/** Shortens `text` to `limit` columns, ending in an ellipsis. */
export const truncate = (text: string, limit: number, ellipsis = '…'): string => {
  if (stringWidth(text) <= limit) return text
  let room = limit - ellipsis.length
  const kept = takeWhile([...text], (char) => {
    room -= stringWidth(char)
    return room >= 0
  })
  return limit > 0 ? kept.join('') + ellipsis : ''
}

const reverse = (text: string): string => [...text].reverse().join('')

/** Like `truncate`, but keeps the end in place of the start. */
export const truncateStart = (text: string, limit: number, ellipsis?: string): string =>
  reverse(truncate(reverse(text), limit, ellipsis))

/** Like `truncate`, but keeps the end too: names often differ only there. */
export const truncateMiddle = (text: string, limit: number): string => {
  if (stringWidth(text) <= limit || limit < 5) return truncate(text, limit)
  const end = Math.floor((limit - 1) / 2)
  return truncate(text, limit - end) + truncateStart(text, end, '')
}
