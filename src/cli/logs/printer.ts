import type { ContainerLogLine } from '../../drivers/docker/log-lines.ts'
import { printable } from '../output/printable.ts'
import type { Screen, Style } from '../output/screen.ts'
import { truncateMiddle } from '../output/text-width.ts'
import { renderAgentLine } from './agent-line.ts'
import { createProgramLineFormatter } from './program-line.ts'
import type { LogSource } from './sources.ts'

/** A line of a log with where it is from. */
export type SourcedLogLine = ContainerLogLine & { source: LogSource }

const PREFIX_STYLES: Style[] = ['cyan', 'yellow', 'green', 'magenta', 'blue']

const nameOf = ({ node, child }: LogSource): string =>
  child === undefined ? node : `${node}/${child}`

/** Prints lines with their origin, unless they are `only` of one container. */
export const createLogPrinter = (
  { out }: { out: Screen },
  { timestamps, json }: { timestamps?: boolean; json?: boolean },
  only: boolean,
) => {
  const styles = new Map<string, Style | undefined>()
  const programs = new Map<string, (line: string) => string>()
  let width = 0
  return {
    /** Prefixes are as wide as the widest name known, and leave most of a terminal to the text. */
    announce(source: LogSource): void {
      const name = nameOf(source)
      const most = out.columns === undefined ? name.length : Math.floor(out.columns / 3)
      width = Math.max(width, Math.min(most, name.length))
      if (!styles.has(name)) styles.set(name, PREFIX_STYLES[styles.size % PREFIX_STYLES.length])
    },
    print({ source, stream, time, text }: SourcedLogLine): void {
      const { node, child } = source
      if (json) {
        const facts = { node, ...(child !== undefined && { child }), stream, time, line: text }
        out.line(JSON.stringify(facts))
        return
      }
      const name = nameOf(source)
      const prefix = only
        ? ''
        : out.paint(styles.get(name), `${truncateMiddle(printable(name), width).padEnd(width)} | `)
      const stamp = timestamps && time ? `${time} ` : ''
      const program = programs.get(name) ?? createProgramLineFormatter(out.colours)
      programs.set(name, program)
      const shown = child === undefined ? renderAgentLine(text, out) : program(text)
      out.line(`${prefix}${stamp}${shown}`)
    },
  }
}
