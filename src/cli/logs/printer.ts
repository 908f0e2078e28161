import type { ContainerLogLine } from '../../drivers/docker/log-lines.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { restyle, type Screen, type Style, warn } from '../../lib/terminal/screen.ts'
import { truncateMiddle } from '../../lib/terminal/text-width.ts'
import { renderAgentLine } from '../../operations/logs/agent-line.ts'
import type { HostedLog } from '../../operations/logs/previous-logs.ts'
import { createProgramLineFormatter } from '../../operations/logs/program-line.ts'
import type { LogSink } from '../../operations/logs/read-logs.ts'
import type { LogSource } from '../../operations/logs/sources.ts'
import { type LogStyle, PREFIX_STYLES, unreadableWarning } from './log-style.ts'

export type SourcedLogLine = ContainerLogLine & { source: LogSource }

const sourceName = ({ node, machine = node, child }: LogSource): string =>
  child === undefined ? machine : `${machine}/${child}`

const toPreviousField = (log: HostedLog): object => {
  const { id, host, release, release_name, hook, created, ended, exit_code, ending, failed } = log
  return { id, host, release, release_name, hook, created, ended, exit_code, ending, failed }
}

/** Prints log lines, prefixed with their source unless there is only a single container. */
export const createLogPrinter = (
  screens: { out: Screen; err: Screen },
  { timestamps, json, color = true, logPrefix = true }: LogStyle & { json?: boolean },
  isSingleSource: boolean,
): LogSink<LogSource> => {
  const out = color ? screens.out : restyle(screens.out, { colours: false })
  const styles = new Map<string, Style | undefined>()
  const formatters = new Map<string, (line: string) => string>()
  let width = 0
  return {
    /** Widens the prefix to the longest name so far, up to a third of the terminal. */
    announce(source: LogSource): void {
      const name = sourceName(source)
      const maxWidth = out.columns === undefined ? name.length : Math.floor(out.columns / 3)
      width = Math.max(width, Math.min(maxWidth, name.length))
      if (!styles.has(name)) styles.set(name, PREFIX_STYLES[styles.size % PREFIX_STYLES.length])
    },
    unreadable(source: LogSource): void {
      warn(screens.err, unreadableWarning(sourceName(source)))
    },
    print({ source, stream, time, text }: SourcedLogLine): void {
      const { node, child, previous } = source
      if (json) {
        const record = { node, ...(child !== undefined && { child }), stream, time, line: text }
        out.print(JSON.stringify({ ...record, previous: previous && toPreviousField(previous) }))
        return
      }
      const name = sourceName(source)
      const prefix =
        isSingleSource || !logPrefix
          ? ''
          : out.paint(
              styles.get(name),
              `${truncateMiddle(printable(name), width).padEnd(width)} | `,
            )
      const stamp = timestamps && time ? `${time} ` : ''
      const format = formatters.get(name) ?? createProgramLineFormatter(out.colours)
      formatters.set(name, format)
      const rendered = child === undefined ? renderAgentLine(text, out) : format(text)
      out.print(`${prefix}${stamp}${rendered}`)
    },
  }
}
