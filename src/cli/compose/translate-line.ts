// Compose's command lines differ from Commander's: options may precede the command, where they may
// mean something else than after it, and `--flag=false` and `-n=5` are valid.

import type { Option } from 'commander'
import { CommandError } from '../../lib/command-error.ts'
import type { Command } from '../command.ts'
import { extractEngineFlags, parseBooleanFlag } from '../options/engine-flags.ts'
import { globalOptions } from './global-options.ts'
import { hiddenOptions, replaceHiddenFlags } from './hidden-flags.ts'
import { COMPOSE_COMMANDS, UNSUPPORTED_COMMANDS } from './registry.ts'
import { unsupportedError } from './unsupported.ts'

/** `--x=false` is `--no-x`, and the reverse, if the command has it; else it is the default. */
const spellBoolean = (flag: string, value: string, options: readonly Option[]): string[] => {
  const isOn = parseBooleanFlag(flag, value)
  const opposite = flag.startsWith('--no-') ? `--${flag.slice(5)}` : `--no-${flag.slice(2)}`
  if (isOn) return [flag]
  return options.some(({ long, required }) => long === opposite && !required) ? [opposite] : []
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
  const respelled = operand?.replace(/^--[^=]+/, (flag) => command.flagAliases?.[flag] ?? flag)
  if (respelled && respelled !== operand)
    return [...flags, ...translateArguments([respelled, ...others], command)]
  if (operand === undefined || operand === '--' || command.passThrough) return [...flags, ...rest]
  return [...flags, operand, ...translateArguments(others, command)]
}

type LeadingOptions = { engine: string[]; flags: string[]; rest: readonly string[] }

/** Before the command, Docker's options and Compose's may come in any order. */
const readLeadingOptions = (words: readonly string[]): LeadingOptions => {
  const { argv } = extractEngineFlags(words)
  const engine = words.slice(0, words.length - argv.length)
  const { flags, rest } = readOptions(argv, [...globalOptions(), ...hiddenOptions()])
  if (rest.length === argv.length) return { engine, flags, rest }
  const more = readLeadingOptions(rest)
  return { ...more, engine: [...engine, ...more.engine], flags: [...flags, ...more.flags] }
}

/** The value of `--progress`, which also decides how a mistake in the same line is reported. */
export const findProgressFlag = async (words: readonly string[]): Promise<string | undefined> => {
  const found: string[] = []
  try {
    const { flags, rest } = readLeadingOptions(words)
    found.push(...flags)
    const [name = '', ...args] = rest
    const command = Object.hasOwn(COMPOSE_COMMANDS, name) && (await COMPOSE_COMMANDS[name]!())
    if (command)
      found.push(
        ...(command.passThrough
          ? readOptions(args, command.options).flags
          : translateArguments(args, command)),
      )
  } catch {
    // `translateComposeLine` throws the same error.
  }
  return found.findLast((flag) => flag.startsWith('--progress='))?.slice('--progress='.length)
}

/**
 * Translates the words after `serfnode compose` to an ordinary command line: engine options,
 * `compose`, the command, and then all other options. Throws CommandError `usage`.
 */
export const translateComposeLine = async (words: readonly string[]): Promise<string[]> => {
  const { engine, flags, rest } = readLeadingOptions(words)
  const [first = '--help', ...args] = rest
  const name = first === '--version' || first === '-v' ? 'version' : first
  if (Object.hasOwn(UNSUPPORTED_COMMANDS, name))
    throw unsupportedError(`compose ${name}`, UNSUPPORTED_COMMANDS[name]!)
  if (!Object.hasOwn(COMPOSE_COMMANDS, name)) return ['compose', name, ...args]
  return [
    ...engine,
    'compose',
    name,
    ...replaceHiddenFlags(flags),
    ...translateArguments(args, await COMPOSE_COMMANDS[name]!()),
  ]
}
