import { printable } from '../../lib/terminal/printable.ts'
import { restyle, type Screen, type Style, warn } from '../../lib/terminal/screen.ts'
import { truncateMiddle } from '../../lib/terminal/text-width.ts'
import { renderAgentLine } from '../../operations/logs/agent-line.ts'
import type { HostedLog } from '../../operations/logs/previous-logs.ts'
import { createProgramLineFormatter } from '../../operations/logs/program-line.ts'
import type { LogSource } from '../../operations/logs/sources.ts'
import type { LogSink, SourcedLine } from '../../runtime/logs/read-logs.ts'
import { type LogStyle, PREFIX_STYLES, unreadableWarning } from './log-style.ts'

const sourceName = ({ node, machine = node, child }: LogSource): string =>
  child === undefined ? machine : `${machine}/${child}`

const toPreviousField = (log: HostedLog): object => {
  const { id, host, release, release_name, hook, created, ended, exit_code, ending, failed } = log
  return { id, host, release, release_name, hook, created, ended, exit_code, ending, failed }
}

const toJson = ({ source, stream, time, text: line }: SourcedLine<LogSource>): string => {
  const { node, child, previous } = source
  const record = { node, child, stream, time, line }
  return JSON.stringify(previous ? { ...record, previous: toPreviousField(previous) } : record)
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
  /** Computed once for all lines of a source, until the width changes. */
  const looks = new Map<LogSource, { prefix: string; format(text: string): string }>()
  let width = 0

  const addLook = (source: LogSource) => {
    const name = sourceName(source)
    const padded = `${truncateMiddle(printable(name), width).padEnd(width)} | `
    const format = formatters.get(name) ?? createProgramLineFormatter(out.colours)
    formatters.set(name, format)
    const prefix = isSingleSource || !logPrefix ? '' : out.paint(styles.get(name), padded)
    return looks.set(source, { prefix, format }).get(source)!
  }

  const toText = ({ source, time, text }: SourcedLine<LogSource>): string => {
    const { prefix, format } = looks.get(source) ?? addLook(source)
    const rendered = source.child === undefined ? renderAgentLine(text, out) : format(text)
    return `${prefix}${timestamps && time ? `${time} ` : ''}${rendered}`
  }

  return {
    /** Widens the prefix to the longest name so far, up to a third of the terminal. */
    announce(source: LogSource): void {
      const name = sourceName(source)
      const maxWidth = out.columns === undefined ? name.length : Math.floor(out.columns / 3)
      width = Math.max(width, Math.min(maxWidth, name.length))
      if (!styles.has(name)) styles.set(name, PREFIX_STYLES[styles.size % PREFIX_STYLES.length])
      looks.clear()
    },
    unreadable: (source) => warn(screens.err, unreadableWarning(sourceName(source))),
    print: (lines) => out.print(lines.map(json ? toJson : toText).join('\n')),
  }
}
