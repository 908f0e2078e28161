import { findEngineHint, isDiskFull } from '../../drivers/docker/diagnose.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import { ConfigError } from '../../spec/yaml/config-error.ts'
import { printableLines } from './printable.ts'
import type { Screen } from './screen.ts'

const BY_CODE: Record<string, string> = {
  'DockerError unreachable':
    'start Docker, or choose another engine with DOCKER_HOST or: serfnode --host ssh://USER@HOST',
  'DockerError denied': 'run this as root, or let the user use Docker: usermod -aG docker USER',
  'DockerError timeout': 'the Docker engine is busy or hangs; check it with: docker info',
}

const hintOf = (error: unknown): string | undefined => {
  const advice = findEngineHint(error)
  if (isDiskFull(error)) return advice
  for (let at = error; at instanceof Error; at = at.cause) {
    if (!(at instanceof SerfnodeError)) continue
    const hint = at.facts['hint'] ?? advice ?? BY_CODE[`${at.name} ${at.code}`]
    if (typeof hint === 'string') return hint
  }
  return undefined
}

// Errors with a code are the system's or ours and say enough; the rest are mistakes in here.
const isBug = (error: unknown): error is Error => error instanceof Error && !('code' in error)

/**
 * An error as it is printed: one line of causes, then what to do next, if known. Of wrong
 * settings a line for each, with its place at the start, where editors look for it.
 */
export const formatError = (error: unknown, { paint }: Pick<Screen, 'paint'>): string[] => {
  if (error instanceof ConfigError) return printableLines(error.message).split('\n')
  const causes = `${paint('red', 'error:')} ${printableLines(describeError(error))}`
  const hint = hintOf(error)
  return [
    causes,
    ...(hint === undefined ? [] : [printableLines(hint)]),
    ...(isBug(error) ? [printableLines(error.stack ?? '')] : []),
  ]
}
