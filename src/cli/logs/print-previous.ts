import { printable } from '../../lib/terminal/printable.ts'
import type { Screen } from '../../lib/terminal/screen.ts'
import { namePreviousLog } from '../../operations/logs/previous-labels.ts'
import type { HostedLog } from '../../operations/logs/previous-logs.ts'
import { warnOfLogGaps } from '../../operations/logs/print-selection.ts'
import { toPreviousSource } from '../../operations/logs/sources.ts'
import { withSource } from '../../runtime/logs/read-logs.ts'
import type { LogStyle } from './log-style.ts'
import { createLogPrinter } from './printer.ts'

/** Prints one container after another, each under a heading. */
export const printPreviousLogs = (
  logs: readonly HostedLog[],
  style: LogStyle & { json?: boolean },
  screens: { out: Screen; err: Screen },
): void => {
  if (logs.length === 0) screens.err.line('no replaced or failed container was found')
  const printer = createLogPrinter(screens, style, false)
  const headings = style.logPrefix === false ? screens.err : screens.out
  for (const log of logs) {
    const time = log.ended ? ` at ${log.ended.replace(/\.\d+/, '')}` : ''
    const heading = printable(`==> ${namePreviousLog(log)}: ${log.ending}${time}`)
    if (!style.json)
      headings.print(style.color === false ? heading : headings.paint('bold', heading))
    warnOfLogGaps(log, screens)
    const source = toPreviousSource(log)
    printer.announce(source)
    if (log.lines.length > 0) void printer.print(withSource(log.lines, source))
  }
}
