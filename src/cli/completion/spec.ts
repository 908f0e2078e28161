import type { Argument, Option } from 'commander'
import { globalOptions } from '../compose/global-options.ts'
import { COMMANDS, PARENT_COMMANDS } from '../registry.ts'

/**
 * Where the completions of a value come from: fixed words, names on the engine, files, or nowhere.
 */
export type CompletionSource =
  | { type: 'words'; words: readonly string[] }
  | { type: 'names'; of: 'nodes' | 'targets' | 'services' }
  | { type: 'files' }
  | { type: 'anything' }

export type OptionCompletion = {
  flags: string[]
  meaning: string
  value?: CompletionSource
  repeats: boolean
}
export type ArgumentCompletion = { name: string; kind: CompletionSource; repeats: boolean }

/** What a shell can complete of a command. A subcommand's `name` has a space: `host ls`. */
export type CommandCompletion = {
  name: string
  summary: string
  options: OptionCompletion[]
  arguments: ArgumentCompletion[]
}

/** By the name of an argument, or of an option without its dashes. */
const SOURCES_BY_NAME: Record<string, CompletionSource> = {
  node: { type: 'names', of: 'nodes' },
  nodes: { type: 'names', of: 'nodes' },
  peer: { type: 'names', of: 'nodes' },
  target: { type: 'names', of: 'targets' },
  targets: { type: 'names', of: 'targets' },
  service: { type: 'names', of: 'services' },
  services: { type: 'names', of: 'services' },
  dir: { type: 'files' },
  file: { type: 'files' },
  'env-file': { type: 'files' },
  'project-directory': { type: 'files' },
  path: { type: 'files' },
  yaml: { type: 'files' },
}

const findSource = (name: string, choices: readonly string[] | undefined): CompletionSource =>
  choices ? { type: 'words', words: choices } : (SOURCES_BY_NAME[name] ?? { type: 'anything' })

const HELP_OPTION: OptionCompletion = {
  flags: ['-h', '--help'],
  meaning: 'display help',
  repeats: false,
}

const toOptionCompletion = (option: Option): OptionCompletion => {
  const { short, long, description, argChoices, parseArg } = option
  return {
    flags: [short, long].filter((flag) => flag !== undefined),
    meaning: description,
    ...(option.required && { value: findSource(option.name(), argChoices) }),
    // Only options created by `listOption` can be repeated.
    repeats: parseArg !== undefined && /may be repeated/.test(description),
  }
}

const toOptionCompletions = (options: readonly Option[]): OptionCompletion[] =>
  options.filter(({ hidden }) => !hidden).map(toOptionCompletion)

const toArgumentCompletion = (argument: Argument): ArgumentCompletion => ({
  name: argument.name(),
  kind: findSource(argument.name(), argument.argChoices),
  repeats: argument.variadic,
})

/** `host` and the like: their only argument is a subcommand. */
const parentCompletions = (): CommandCompletion[] =>
  Object.entries(PARENT_COMMANDS).map(([name, summary]) => {
    const words = Object.keys(COMMANDS).flatMap((command) =>
      command.startsWith(`${name} `) ? command.slice(name.length + 1) : [],
    )
    const subcommand = { name: 'command', kind: { type: 'words', words }, repeats: false } as const
    const options = name === 'compose' ? toOptionCompletions(globalOptions()) : []
    return { name, summary, options: [...options, HELP_OPTION], arguments: [subcommand] }
  })

/** The completions of all commands, from their definitions, sorted by name. */
export const loadCompletions = async (): Promise<CommandCompletion[]> => {
  const commands = await Promise.all(
    Object.entries(COMMANDS).map(async ([name, load]) => {
      const command = await load()
      return {
        name,
        summary: command.summary,
        options: [...toOptionCompletions(command.options), HELP_OPTION],
        arguments: command.arguments.map(toArgumentCompletion),
      }
    }),
  )
  return [...commands, ...parentCompletions()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

export const isTopLevel = ({ name }: CommandCompletion): boolean => !name.includes(' ')
