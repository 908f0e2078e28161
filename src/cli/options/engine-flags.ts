// The global flags of the docker command, which it also passes on to a plugin.

import { type EngineChoice, getConfigFolders } from '../../drivers/docker/endpoint/resolve.ts'
import { CommandError } from '../../lib/command-error.ts'

const LONG_NAMES: Record<string, string> = { H: 'host', c: 'context', l: 'log-level', D: 'debug' }
const TEXT_FLAGS = ['host', 'context', 'config', 'tlscacert', 'tlscert', 'tlskey', 'log-level']
const BOOLEAN_FLAGS = ['tls', 'tlsverify', 'debug']
/** They are about the docker command's own log. */
const IGNORED_FLAGS = ['debug', 'log-level']

export type EngineFlags = EngineChoice & { config?: string }

type SplitLine = { engine: EngineFlags; argv: readonly string[] }

/**
 * Removes the options that choose the engine from the front of a command line. Throws
 * CommandError `usage`.
 */
export const extractEngineFlags = (argv: readonly string[]): SplitLine => {
  const [word = '', ...rest] = argv
  // Several short options in one word: -Dl info.
  if (/^-D\w/.test(word)) return extractEngineFlags([`-${word.slice(2)}`, ...rest])
  const [, flag = '', attached] = /^(-\w|--[\w-]+)(?:=|(?=.)|$)(.*)$/s.exec(word) ?? []
  const name = flag.startsWith('--') ? flag.slice(2) : (LONG_NAMES[flag.slice(1)] ?? '')
  const isBoolean = BOOLEAN_FLAGS.includes(name)
  if (!isBoolean && !TEXT_FLAGS.includes(name)) return { engine: {}, argv }
  const text = word !== flag ? attached : isBoolean ? 'true' : rest.shift()
  if (!text) throw new CommandError('usage', `${flag}: a value must follow`)
  const value = isBoolean ? parseBooleanFlag(flag, text) : text
  const others = extractEngineFlags(rest)
  if (IGNORED_FLAGS.includes(name)) return others
  return { ...others, engine: { [name]: value, ...others.engine } }
}

/** Reads the value of `--flag=false`. Throws CommandError `usage`. */
export const parseBooleanFlag = (flag: string, text: string): boolean => {
  if (/^(true|t|1)$/i.test(text)) return true
  if (/^(false|f|0)$/i.test(text)) return false
  throw new CommandError('usage', `${flag}=${text}: expected true or false`)
}

/** `--config` is DOCKER_CONFIG, except that the default folder of the certificates stays. */
export const applyConfigFlag = (
  { config }: EngineFlags,
  env: NodeJS.ProcessEnv,
): NodeJS.ProcessEnv => {
  if (config === undefined) return env
  const certificates = env['DOCKER_CERT_PATH'] || getConfigFolders(env).config
  return { ...env, DOCKER_CONFIG: config, DOCKER_CERT_PATH: certificates }
}
