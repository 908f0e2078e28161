import { printable } from '../../lib/terminal/printable.ts'
import { restyle, type Screen, type Style, warn } from '../../lib/terminal/screen.ts'
import type { ProjectContainer } from '../../operations/containers/project-containers.ts'
import { createProgramLineFormatter } from '../../operations/logs/program-line.ts'
import type { LogSink, SourcedLine } from '../../runtime/logs/read-logs.ts'
import type { CommandContext } from '../command.ts'
import { type LogStyle, PREFIX_STYLES, unreadableWarning } from './log-style.ts'

type Source = Pick<ProjectContainer, 'containerId' | 'container' | 'project' | 'service' | 'number'>

/** `web-1`, or the service's `container_name`. */
const shortName = ({ container, project, service, number }: Source): string =>
  container.startsWith(`${project}-${service}-${number}`)
    ? `${service}-${number}`
    : printable(container)

/**
 * Prints logs as Compose does: `web-1  | text`. Only on a terminal is the text made safe. With
 * `keepsStreams`, as in `up`, a container's stderr goes to ours.
 */
export const createComposeLogPrinter = (
  { color = true, logPrefix = true, timestamps = false }: LogStyle,
  context: Pick<CommandContext, 'out' | 'err'>,
  { keepsStreams = false } = {},
): LogSink<Source> => {
  const out = color ? context.out : restyle(context.out, { colours: false })
  const err = color ? context.err : restyle(context.err, { colours: false })
  const looks = new Map<string, { style: Style | undefined; format(text: string): string }>()
  const warned = new Set<string>()
  let width = 0
  const render = ({ source, time, text }: SourcedLine<Source>, screen: Screen): string => {
    const name = shortName(source)
    const look = looks.get(name)
    const prefix = logPrefix ? screen.paint(look?.style, `${name.padEnd(width)} | `) : ''
    const shown = (out.isTty || screen.isTty) && look ? look.format(text) : text
    return `${prefix}${timestamps && time ? `${time} ` : ''}${shown}`
  }
  return {
    announce(source) {
      const name = shortName(source)
      width = Math.max(width, name.length + 1)
      if (looks.has(name)) return
      looks.set(name, {
        style: PREFIX_STYLES[looks.size % PREFIX_STYLES.length],
        format: createProgramLineFormatter(out.colours),
      })
    },
    print(lines) {
      if (!keepsStreams) return out.print(lines.map((line) => render(line, out)).join('\n'))
      for (const line of lines) {
        const screen = line.stream === 'stderr' ? err : out
        screen.print(render(line, screen))
      }
    },
    unreadable(source) {
      const name = shortName(source)
      if (!warned.has(name)) warn(context.err, unreadableWarning(name))
      warned.add(name)
    },
    exited(source, exitCode) {
      const name = shortName(source)
      out.print(
        out.paint(looks.get(name)?.style, `${name} exited with code ${printable(exitCode)}`),
      )
    },
  }
}
