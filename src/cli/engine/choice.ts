import { existsSync } from 'node:fs'
import type { EngineChoice } from '../../drivers/docker/endpoint/resolve.ts'
import { CliError } from '../cli-error.ts'

const FLAGS: Record<string, keyof EngineChoice> = {
  '-H': 'host',
  '--host': 'host',
  '-c': 'context',
  '--context': 'context',
}

/**
 * Removes the options that choose the engine from the front of a command line. Throws
 * CliError `usage`.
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
    if (value === '') throw new CliError('usage', `${flag}: a value must follow`)
    engine[name] = value
    index += inlineValue === undefined ? 2 : 1
  }
}

const STANDARD_SOCKET = '/var/run/docker.sock'

/**
 * The local engine's socket: the standard path, else below the host's root mount as in the 2015
 * Serfnode.
 */
export const defaultSocketPath = (
  env: NodeJS.ProcessEnv,
  exists: (path: string) => boolean = existsSync,
): string => {
  const socket = env['DOCKER_SOCKET'] ?? '/run/docker.sock'
  const candidates = [STANDARD_SOCKET, `${env['HOST_PREFIX'] ?? '/host'}${socket}`, socket]
  return candidates.find(exists) ?? STANDARD_SOCKET
}
