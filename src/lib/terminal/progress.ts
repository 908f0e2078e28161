import { printable } from './printable.ts'
import type { Screen } from './screen.ts'
import { truncate } from './text-width.ts'
import { createTransferLineFilter } from './transfer-lines.ts'

/**
 * Progress messages of a long command: one line that is rewritten on a TTY, else a line per
 * step.
 */
export type Progress = {
  update(message: string): void
  /** Whether each message replaces the previous one, so that frequent updates are fine. */
  rewrites: boolean
  /** Clears the line, so that the next output starts in the first column. */
  done(): void
}

/** Progress on stderr, so that stdout carries results only. */
export const createProgress = (screen: Screen): Progress => {
  const rewrites = screen.isTty && !screen.isDumb
  let last = ''
  let deservesLine = createTransferLineFilter()
  let shown: AbortController | undefined
  const clear = (): void => {
    if (!shown) return
    shown.abort()
    shown = undefined
    last = ''
    screen.write('\r\x1b[K')
  }
  const show = (message: string): void => {
    screen.write(screen.paint('dim', truncate(printable(message), (screen.columns ?? 80) - 1)))
    shown = new AbortController()
    // Other output, such as that of a build beside the node's start, takes the line.
    screen.beforeWrite?.(clear, shown.signal)
  }
  return {
    rewrites,
    update: (message) => {
      if (message === last || screen.hidesProgress) return
      clear()
      last = message
      if (rewrites) show(message)
      else if (deservesLine(message)) screen.line(message)
    },
    done: () => {
      clear()
      last = ''
      deservesLine = createTransferLineFilter()
    },
  }
}
