import { findEngineHint, isDiskFull } from '../drivers/docker/diagnose.ts'
import { CommandError, formatHint } from '../lib/command-error.ts'
import { describeError, SerfnodeError } from '../lib/errors.ts'
import { printableLines } from '../lib/terminal/printable.ts'
import type { Screen } from '../lib/terminal/screen.ts'
import { ConfigError } from '../spec/yaml/config-error.ts'

const HINTS_BY_CODE: Record<string, string> = {
  'DockerError unreachable':
    'start Docker, or choose another engine with DOCKER_HOST or: serfnode --host ssh://USER@HOST; for a cluster, add -c NAME from serfnode context ls; to make one: serfnode host add --new NAME USER@HOST',
  'DockerError denied': 'run this as root, or let the user use Docker: usermod -aG docker USER',
  'DockerError timeout':
    'the Docker engine is busy or hangs; check it with: docker info; in a cluster, ps on another host shows what still runs here',
}

const findHint = (error: unknown, prefix: string | undefined): string | undefined => {
  const engineHint = findEngineHint(error)
  if (isDiskFull(error)) return engineHint
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (cause instanceof CommandError && cause.hint) return formatHint(cause.hint, prefix)
    if (!(cause instanceof SerfnodeError)) continue
    const hint = cause.facts['hint'] ?? engineHint ?? HINTS_BY_CODE[`${cause.name} ${cause.code}`]
    if (typeof hint === 'string') return hint
  }
  return undefined
}

// System errors and ours have a code and a sufficient message; any other error is a bug.
const isBug = (error: unknown): error is Error => error instanceof Error && !('code' in error)

/**
 * The lines to print for an error: its chain of causes, then a hint if there is one. A ConfigError
 * has one line per problem, starting with FILE:LINE:COLUMN so that editors can jump to it.
 */
export const formatError = (
  error: unknown,
  { paint }: Pick<Screen, 'paint'>,
  commandPrefix?: string,
): string[] => {
  if (error instanceof ConfigError) return printableLines(error.format(commandPrefix)).split('\n')
  const causes = `${paint('red', 'error:')} ${printableLines(describeError(error, commandPrefix))}`
  const hint = findHint(error, commandPrefix)
  return [
    causes,
    ...(hint === undefined ? [] : [printableLines(hint)]),
    ...(isBug(error) ? [printableLines(error.stack ?? '')] : []),
  ]
}
