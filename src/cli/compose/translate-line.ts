// Compose's command lines differ from Commander's: options may precede the command, where they may
// mean something else than after it, and `--flag=false` and `-n=5` are valid.

import type { Option } from 'commander'
import { CommandError } from '../../lib/command-error.ts'
import { type Command, option } from '../command.ts'
import { globalOptions } from './global-options.ts'
import { COMPOSE_COMMANDS, UNSUPPORTED_COMMANDS } from './registry.ts'
import { unsupportedError } from './unsupported.ts'

const BOOLEANS: Record<string, boolean> = { true: true, 1: true, false: false, 0: false }

const engineOptions = (): Option[] => [
  option('-H, --host <address>', ''),
  option('-c, --context <name>', ''),
]

/** `--x=false` is `--no-x`, and the reverse, if the command has it; else it is the default. */
const spellBoolean = (flag: string, value: string, options: readonly Option[]): string[] => {
  const isOn = BOOLEANS[value.toLowerCase()]
  if (isOn === undefined)
    throw new CommandError('usage', `${flag}=${value}: expected true or false`)
  const opposite = flag.startsWith('--no-') ? `--${flag.slice(5)}` : `--no-${flag.slice(2)}`
  if (isOn) return [flag]
  return options.some(({ long }) => long === opposite) ? [opposite] : []
}

/** Reads the option at the start of `words`, and spells it in its long form as one word. */
const readOption = (
  [word = '', next]: readonly string[],
  options: readonly Option[],
): { spelled: string[]; length: number } | undefined => {
  const [, flag, attached] = /^(--[^=]+|-[^-])(.*)$/s.exec(word) ?? []
  const known = options.find(({ short, long }) => flag && (short === flag || long === flag))
  if (!known?.long || attached === undefined) return undefined
  const { long, required, optional } = known
  const value = attached.replace(/^=/, '')
  if (attached === '') {
    if (!required) return { spelled: [long], length: 1 }
    if (next === undefined) throw new CommandError('usage', `${flag}: a value must follow`)
    return { spelled: [`${long}=${next}`], length: 2 }
  }
  if (required || optional) return { spelled: [`${long}=${value}`], length: 1 }
  if (attached.startsWith('=')) return { spelled: spellBoolean(long, value, options), length: 1 }
  // Several short options in one word: -it, or -fn 5.
  const others = readOption([`-${attached}`, ...(next === undefined ? [] : [next])], options)
  return others && { ...others, spelled: [long, ...others.spelled] }
}

/** Splits `words` at the first one that is not one of `options`. */
const readOptions = (
  words: readonly string[],
  options: readonly Option[],
): { flags: string[]; rest: readonly string[] } => {
  const first = readOption(words, options)
  if (!first) return { flags: [], rest: words }
  const { flags, rest } = readOptions(words.slice(first.length), options)
  return { flags: [...first.spelled, ...flags], rest }
}

const translateArguments = (words: readonly string[], command: Command): string[] => {
  const { flags, rest } = readOptions(words, command.options)
  const [operand, ...others] = rest
  if (operand === undefined || operand === '--' || command.passThrough) return [...flags, ...rest]
  return [...flags, operand, ...translateArguments(others, command)]
}

const isEngineFlag = (flag: string): boolean => /^--(host|context)=/.test(flag)

/**
 * Translates the words after `serfnode compose` to an ordinary command line: engine options,
 * `compose`, the command, and then all other options. Throws CommandError `usage`.
 */
export const translateComposeLine = async (words: readonly string[]): Promise<string[]> => {
  const { flags, rest } = readOptions(words, [...globalOptions(), ...engineOptions()])
  const [first = '--help', ...args] = rest
  const name = first === '--version' || first === '-v' ? 'version' : first
  if (Object.hasOwn(UNSUPPORTED_COMMANDS, name))
    throw unsupportedError(`compose ${name}`, UNSUPPORTED_COMMANDS[name]!)
  if (!Object.hasOwn(COMPOSE_COMMANDS, name)) return ['compose', name, ...args]
  return [
    ...flags.filter(isEngineFlag),
    'compose',
    name,
    ...flags.filter((flag) => !isEngineFlag(flag)),
    ...translateArguments(args, await COMPOSE_COMMANDS[name]!()),
  ]
}
