// Lines at the end of a terminal's output that are redrawn in place. Other output goes above them.
// The cursor stays visible below them, so even a command that is killed leaves the terminal usable.

import { stripVTControlCharacters } from 'node:util'
import { sumBy } from 'es-toolkit'
import type { Screen } from './screen.ts'
import { displayWidth } from './text-width.ts'

const CLEAR_LINE = '\x1b[K'
const CLEAR_BELOW = '\x1b[J'
const WRAP_OFF = '\x1b[?7l'
const WRAP_ON = '\x1b[?7h'

type LiveBlock = {
  /** The lines must be fewer than the window has. */
  draw(lines: readonly string[]): void
  /** These lines stay. */
  close(lines: readonly string[]): void
}

export const createLiveBlock = (screen: Screen): LiveBlock => {
  const closed = new AbortController()
  let shown: readonly string[] = []
  let isDrawing = false
  // Such as a question, or a progress message.
  let hasOpenLine = false

  const replace = (lines: readonly string[]): void => {
    if (lines.join('\n') === shown.join('\n')) return
    const height = countRows(shown, screen.columns ?? 80)
    const text = lines.map((line) => `${CLEAR_LINE}${line}\n`).join('')
    isDrawing = true
    screen.write(
      `\r${height > 0 ? `\x1b[${height}A` : ''}${WRAP_OFF}${text}${WRAP_ON}${CLEAR_BELOW}`,
    )
    isDrawing = false
    shown = lines
  }

  screen.beforeWrite?.((text) => {
    if (isDrawing || text === '') return
    replace([])
    hasOpenLine = !/[\r\n]$/.test(stripVTControlCharacters(text))
  }, closed.signal)

  return {
    draw: (lines) => {
      if (!hasOpenLine) replace(lines)
    },
    close: (lines) => {
      if (hasOpenLine) screen.line()
      replace(lines)
      closed.abort()
    },
  }
}

/** A window that has become narrower has wrapped the lines. */
const countRows = (lines: readonly string[], columns: number): number =>
  sumBy(
    lines.map((line) => displayWidth(stripVTControlCharacters(line))),
    (width) => Math.max(1, Math.ceil(width / columns)),
  )
