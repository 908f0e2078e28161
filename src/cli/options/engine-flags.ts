import type { EngineChoice } from '../../drivers/docker/endpoint/resolve.ts'
import { CommandError } from '../../lib/command-error.ts'

const FLAGS: Record<string, keyof EngineChoice> = {
  '-H': 'host',
  '--host': 'host',
  '-c': 'context',
  '--context': 'context',
}

/**
 * Removes the options that choose the engine from the front of a command line. Throws
 * CommandError `usage`.
 */
export const extractEngineFlags = (
  argv: readonly string[],
): { engine: EngineChoice; argv: readonly string[] } => {
  const engine: EngineChoice = {}
  let index = 0
  for (;;) {
    const [, flag = '', inlineValue] = /^(-\w|--\w+)(?:=(.*))?$/s.exec(argv[index] ?? '') ?? []
    const name = FLAGS[flag]
    if (name === undefined) return { engine, argv: argv.slice(index) }
    const value = inlineValue ?? argv[index + 1] ?? ''
    if (value === '') throw new CommandError('usage', `${flag}: a value must follow`)
    engine[name] = value
    index += inlineValue === undefined ? 2 : 1
  }
}
