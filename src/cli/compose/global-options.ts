// The options that every command of `serfnode compose` takes, before or after its name.

import { InvalidArgumentError, type Option } from 'commander'
import { restyle, warn } from '../../lib/terminal/screen.ts'
import type { ProjectOptions } from '../../operations/project/find-project.ts'
import { type CommandContext, option } from '../command.ts'
import { projectOptions } from '../options/project.ts'
import { refusingOptions } from './unsupported.ts'

export type ComposeOptions = ProjectOptions & {
  ansi?: string
  /** `createProgress` follows this by itself. */
  progress?: string
  compatibility?: boolean
  /** A command that does not declare it refuses it. */
  dryRun?: boolean
}

const parseParallel = (text: string): string => {
  if (!/^(-1|[1-9]\d*)$/.test(text))
    throw new InvalidArgumentError('Expected a positive number, or -1.')
  return text
}

export const globalOptions = (): Option[] => [
  ...projectOptions(),
  option('--ansi <when>', 'when to print colours').choices(['never', 'always', 'auto']),
  option('--progress <type>', 'how to show progress').choices([
    'auto',
    'tty',
    'plain',
    'quiet',
    'json',
  ]),
  option(
    '--parallel <count>',
    'has no effect: images are built and pulled one at a time',
  ).argParser(parseParallel),
  option('--compatibility', 'only prints a warning: `deploy` keys always apply'),
  ...refusingOptions({
    '--dry-run':
      'only up, down, stop, restart and pull have it; to check the file use: serfnode compose config',
    '--all-resources': 'leave it out; volumes are created when a service uses them',
  }),
]

/** The context with the screens that `--ansi` and `--progress`, or their variables, ask for. */
export const applyGlobalOptions = (
  options: ComposeOptions,
  context: CommandContext,
): CommandContext => {
  const { env, out, err } = context
  const { ansi = env['COMPOSE_ANSI'], progress = env['COMPOSE_PROGRESS'] } = options
  const colours = ansi === 'always' || ansi === 'never' ? { colours: ansi === 'always' } : {}
  const isPlain = ansi === 'never' || progress === 'plain'
  const styledErr = restyle(err, {
    ...(!err.record && colours),
    isTty: progress === 'tty' || (err.isTty && !isPlain),
    hidesProgress: progress === 'quiet',
  })
  if (options.compatibility)
    warn(styledErr, '--compatibility changes nothing: container names keep their hyphens')
  return { ...context, out: restyle(out, colours), err: styledErr }
}
