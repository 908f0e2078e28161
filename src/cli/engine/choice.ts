import { existsSync } from 'node:fs'
import type { EngineChoice } from '../../drivers/docker/endpoint/resolve.ts'
import { CliError } from '../cli-error.ts'

const FLAGS: Record<string, keyof EngineChoice> = {
  '-H': 'host',
  '--host': 'host',
  '-c': 'context',
  '--context': 'context',
}

/** What the help says of them. */
export const ENGINE_FLAGS_HELP = `
To use another Docker engine, put one of these before the command:
  -H, --host <address>   unix:///PATH, tcp://HOST:PORT or ssh://[USER@]HOST[:PORT]
  -c, --context <name>   a name from: serfnode hosts
Without them, DOCKER_HOST, DOCKER_CONTEXT or "docker context use" decide.`

/**
 * Removes the options that choose the engine from the front of a command line. Throws
 * CliError `usage`.
 */
export const extractEngineFlags = (
  argv: readonly string[],
): { engine: EngineChoice; argv: readonly string[] } => {
  const engine: EngineChoice = {}
  let at = 0
  for (;;) {
    const [, flag = '', joined] = /^(-\w|--\w+)(?:=(.*))?$/s.exec(argv[at] ?? '') ?? []
    const name = FLAGS[flag]
    if (name === undefined) return { engine, argv: argv.slice(at) }
    const value = joined ?? argv[at + 1] ?? ''
    if (value === '') throw new CliError('usage', `${flag}: a value must follow`)
    engine[name] = value
    at += joined === undefined ? 2 : 1
  }
}

const USUAL = '/var/run/docker.sock'

/** This machine's engine: the usual place, else 2015's view of it through the host's root. */
export const defaultSocketPath = (
  env: NodeJS.ProcessEnv,
  exists: (path: string) => boolean = existsSync,
): string => {
  const socket = env['DOCKER_SOCKET'] ?? '/run/docker.sock'
  const candidates = [USUAL, `${env['HOST_PREFIX'] ?? '/host'}${socket}`, socket]
  return candidates.find(exists) ?? USUAL
}
