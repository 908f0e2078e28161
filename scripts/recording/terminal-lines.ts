// What remains on a terminal after a command, which rewrites its progress in place. Pure.

/** By their codes in an escape sequence. */
const STYLES = { 1: 'bold', 2: 'dim', 31: 'red', 32: 'green', 33: 'yellow', 36: 'cyan' } as const

export type SpanStyle = (typeof STYLES)[keyof typeof STYLES]
export type Span = { text: string; style?: SpanStyle }

const TOKEN = /\x1b\[([\d;?]*)([A-Za-z])|./gsu

/** Throws for a control sequence that it does not know, because the lines might then be wrong. */
export const toTerminalLines = (output: string, columns: number): Span[][] => {
  const rows: Span[][] = []
  const cursor = { row: 0, column: 0 }
  let style: SpanStyle | undefined
  let wraps = true

  const clearLine = (): void => void rows[cursor.row]?.splice(cursor.column)
  const put = (text: string): void => {
    if (cursor.column >= columns && !wraps) cursor.column = columns - 1
    if (cursor.column >= columns) Object.assign(cursor, { row: cursor.row + 1, column: 0 })
    const cells = rows[cursor.row] ?? []
    cells[cursor.column++] = { text, ...(style && { style }) }
    rows[cursor.row] = cells
  }

  for (const [token, argument = '', command] of output.matchAll(TOKEN)) {
    if (token === '\r') cursor.column = 0
    else if (token === '\n') cursor.row += 1
    else if (token === '\x1b[K') clearLine()
    else if (token === '\x1b[J') {
      clearLine()
      rows.splice(cursor.row + 1)
    } else if (command === 'A') cursor.row = Math.max(0, cursor.row - Number(argument || 1))
    else if (argument === '?7') wraps = command === 'h'
    else if (token === '\x1b[0m') style = undefined
    else if (command === 'm' && argument in STYLES)
      style = STYLES[Number(argument) as keyof typeof STYLES]
    else if (/^\p{Cc}/u.test(token))
      throw new Error(`unknown control sequence ${JSON.stringify(token)}`)
    else put(token)
  }
  const lines = Array.from(rows, (cells = []) => joinCells(cells))
  return lines.slice(0, lines.findLastIndex((spans) => spans.length > 0) + 1)
}

const joinCells = (cells: readonly (Span | undefined)[]): Span[] => {
  const spans: Span[] = []
  for (const cell of Array.from(cells, (each): Span => each ?? { text: ' ' })) {
    const last = spans.at(-1)
    if (last && last.style === cell.style) last.text += cell.text
    else spans.push({ ...cell })
  }
  return spans
}
