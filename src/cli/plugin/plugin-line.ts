// Docker calls a plugin with its own whole command line, which includes the plugin's name.

import { VERSION } from '../../lib/version.ts'
import { COMPOSE_VERSION } from '../compose/compose-version.ts'
import { extractEngineFlags } from '../options/engine-flags.ts'

const METADATA_COMMAND = 'docker-cli-plugin-metadata'
const HELP_WORDS = ['help', '--help', '-h']

/** The answer if this line asks for it, as Docker does before each call. */
export const findPluginMetadata = (args: readonly string[]): object | undefined => {
  const isCompose = args[0] === 'compose'
  if (args[isCompose ? 1 : 0] !== METADATA_COMMAND) return undefined
  return {
    SchemaVersion: '0.1.0',
    Vendor: 'Serfnode',
    Version: `v${isCompose ? COMPOSE_VERSION : VERSION}`,
    ShortDescription: isCompose
      ? 'Docker Compose, emulated by Serfnode'
      : 'Run Compose apps on several hosts',
  }
}

/** `-H x serfnode ps` becomes `-H x ps`, and `compose -H x compose ps` becomes `compose -H x ps`. */
export const withoutPluginName = (args: readonly string[]): readonly string[] =>
  args[0] === 'compose'
    ? ['compose', ...withoutName('compose', args.slice(1))]
    : withoutName('serfnode', args)

const withoutName = (name: string, words: readonly string[]): readonly string[] => {
  const { argv } = extractEngineFlags(words)
  const flags = words.slice(0, words.length - argv.length)
  if (argv[0] === name) return [...flags, ...argv.slice(1)]
  const isHelp = HELP_WORDS.includes(argv[0] ?? '') && argv[1] === name
  return isHelp ? [...flags, 'help', ...argv.slice(2)] : words
}
