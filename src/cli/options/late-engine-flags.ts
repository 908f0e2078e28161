// -H and -c after the command's name, where they must be told from the command's own words.
import { CommandError } from '../../lib/command-error.ts'
import type { Command, CommandLoader } from '../command.ts'
import { type EngineFlags, extractEngineFlags } from './engine-flags.ts'

type Line = { engine: EngineFlags; argv: readonly string[] }
type Syntax = Pick<Command, 'options' | 'passThrough'>

const LATE_FLAG = /^(?:-[Hc]|--(?:host|context)(?==|$))/

/** Moves them from `argv` to `engine`. Throws CommandError `usage`. */
export const extractLateEngineFlags = async (
  line: Line,
  commands: Readonly<Record<string, CommandLoader>>,
  defaultSubcommands: readonly string[],
): Promise<Line> => {
  if (!line.argv.some((word) => LATE_FLAG.test(word))) return line
  const [first = ''] = line.argv
  const isSubcommand = (name: string): boolean => name.startsWith(`${first} `)
  // Also between `host` and `ls`.
  const early = Object.keys(commands).some(isSubcommand)
    ? takeEngineFlags(line, 1, { options: [], passThrough: true })
    : line
  const typed = [`${first} ${early.argv[1]}`, first].find((each) => Object.hasOwn(commands, each))
  const name = typed ?? defaultSubcommands.find(isSubcommand)
  if (name === undefined) return early
  return takeEngineFlags(early, (typed ?? first).split(' ').length, await commands[name]!())
}

/** Reads the words from `index` on. */
export const takeEngineFlags = (line: Line, index: number, syntax: Syntax): Line => {
  const { engine, argv } = line
  const word = argv[index]
  if (word === undefined || word === '--') return line
  if (syntax.passThrough && !word.startsWith('-')) return line
  const [flag] = LATE_FLAG.exec(word) ?? []
  if (!flag || findOption(flag, syntax))
    return takeEngineFlags(line, index + (takesNextWord(word, syntax) ? 2 : 1), syntax)
  const length = word === flag ? 2 : 1
  const late = extractEngineFlags(argv.slice(index, index + length)).engine
  const key = late.host === undefined ? 'context' : 'host'
  if ((engine[key] ?? late[key]) !== late[key])
    throw new CommandError('usage', `--${key} is given twice, with different values: give one`)
  const rest = { engine: { ...engine, ...late }, argv: argv.toSpliced(index, length) }
  return takeEngineFlags(rest, index, syntax)
}

const findOption = (flag: string, { options }: Syntax) =>
  options.find(({ short, long }) => short === flag || long === flag)

/** In `-ite`, the first option with a value takes the rest of the word, or else the next word. */
const takesNextWord = (word: string, syntax: Syntax): boolean => {
  const flags = /^-\w/.test(word) ? [...word.slice(1)].map((letter) => `-${letter}`) : [word]
  return flags.findIndex((flag) => findOption(flag, syntax)?.required) === flags.length - 1
}
