// Parses a command line, runs its command, and turns the result or error into an exit code. A
// command that is about one node is forwarded into that node when it is called from outside.

import { CommanderError, Command as Program } from 'commander'
import { commandPrefix, withCommandPrefix } from '../connect/clusters/command-prefix.ts'
import type { Screen } from '../lib/terminal/screen.ts'
import { VERSION } from '../lib/version.ts'
import { formatError } from '../operations/format-error.ts'
import { chooseTarget } from './clusters/choose-target.ts'
import { isListing } from './clusters/command-scopes.ts'
import { type Invocation, runOnTarget } from './clusters/run-on-target.ts'
import type { Command, CommandContext, ProcessContext } from './command.ts'
import { withComposeGuard } from './compose-guard.ts'
import { toExitCode } from './exit-code.ts'
import { renderOverview } from './help/overview.ts'
import { applyConfigFlag, extractEngineFlags } from './options/engine-flags.ts'
import { translateLegacyFlags } from './options/flags-of-2015.ts'
import { extractLateEngineFlags } from './options/late-engine-flags.ts'
import { findPluginMetadata, withoutPluginName } from './plugin/plugin-line.ts'
import {
  ALIASES,
  COMMANDS,
  DEFAULT_SUBCOMMANDS,
  PARENT_COMMANDS,
  topLevelName,
} from './registry.ts'

/**
 * Runs a command line (without `node` and `serfnode`) and resolves to its exit code: 0, 2 for usage
 * and configuration errors, 1 for other failures, 130 if it was interrupted. Like Compose,
 * `serfnode compose` has 1 for all errors. It sets `output` once it knows the command.
 */
export const runCli = async (
  args: readonly string[],
  processContext: ProcessContext,
  output = { isListing: true },
): Promise<number> => {
  const { out, signal, inNode } = processContext
  let { err } = processContext
  let isCompose = args[0] === 'compose'
  let prefix: string | undefined
  try {
    const metadata = findPluginMetadata(args)
    if (metadata) {
      out.print(JSON.stringify(metadata))
      return 0
    }
    const line = withoutPluginName(args)
    const given = extractEngineFlags(line).argv
    isCompose = given[0] === 'compose'
    if (isCompose) err = await chooseComposeStderr(given, processContext)
    const early = extractEngineFlags(
      isCompose ? [...line.slice(0, -given.length), ...(await translateCompose(given))] : line,
    )
    const { engine, argv: words } = await extractLateEngineFlags(
      early,
      COMMANDS,
      DEFAULT_SUBCOMMANDS,
    )
    // The translation of `exec` and `run` has stopped at such a flag.
    const argv = isCompose && words !== early.argv ? await translateCompose(words) : words
    const env = applyConfigFlag(engine, processContext.env)
    // A command for another engine is not about the node that it runs in.
    const isDefaultEngine = engine.host === undefined && engine.context === undefined
    const isDockerCompose = args[0] === 'compose' && line.length < args.length
    const { session, ...target } = await chooseTarget(
      engine,
      { ...processContext, env, err },
      isDockerCompose,
    )
    target.engine = await withCommandPrefix(target.engine, env)
    prefix = commandPrefix(target)
    return await dispatch(session, output, {
      ...processContext,
      argv: translateLegacyFlags(argv),
      ...target,
      env,
      err,
      inNode: inNode && isDefaultEngine,
    })
  } catch (error) {
    // Commander has already printed its message.
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : isCompose ? 1 : 2
    if (signal.aborted) return 130
    printError(formatError(error, err, prefix).join('\n'), err)
    return isCompose ? 1 : toExitCode(error)
  }
}

const printError = (text: string, err: Screen): void =>
  err.record ? err.record({ error: true, message: text.replace(/^error: /, '') }) : err.print(text)

const chooseComposeStderr = async (
  [, ...words]: readonly string[],
  { env, err }: ProcessContext,
): Promise<Screen> => {
  const { findProgressFlag } = await import('./compose/translate-line.ts')
  if (((await findProgressFlag(words)) ?? env['COMPOSE_PROGRESS']) !== 'json') return err
  return (await import('../lib/terminal/json-screen.ts')).toJsonScreen(err)
}

const translateCompose = async ([, ...words]: readonly string[]): Promise<string[]> =>
  (await import('./compose/translate-line.ts')).translateComposeLine(words)

const dispatch = async (
  session: Invocation['session'],
  output: { isListing: boolean },
  context: CommandContext,
): Promise<number> => {
  const { argv, out } = context
  // Called by the shell's completion, which must be fast and quiet.
  if (argv[0] === '__complete') {
    const { completeNames } = await import('./completion/names.ts')
    for (const name of await completeNames(argv[1], context)) out.line(name)
    return 0
  }
  if (argv[0] === '__backup')
    return (await import('../operations/backup/worker/run-worker.ts')).runWorker(argv[1], context)
  if (argv[0] === 'help' && argv[1] === 'environment') {
    const { renderEnvironmentHelp } = await import('./help/environment.ts')
    out.write(renderEnvironmentHelp(out.columns ?? 80))
    return 0
  }
  let code = 0
  const program = createProgram(context)
  if (argv[argv[0] === 'help' ? 1 : 0] === 'compose') await addComposeParent(program)
  for (const name of commandsToLoad(argv)) {
    const command = await COMMANDS[name]!()
    if (argv[0] === name) await command.checkLine?.(command.options, context)
    const parser = register(program, name, command)
    parser.action(async () => {
      const options = parsedOptions(parser)
      output.isListing = isListing(ALIASES[name] ?? name, options)
      const run = (checked: CommandContext): Promise<number> =>
        execute(command, options, withComposeGuard(name, options, checked))
      code = await runOnTarget(
        { name: ALIASES[name] ?? name, command, options, run, session },
        context,
      )
    })
  }
  await program.parseAsync(expandSubcommandHelp(argv), { from: 'user' })
  return code
}

const createProgram = ({ out, err }: CommandContext): Program => {
  const program = new Program('serfnode')
    .version(VERSION, '-V, --version', 'print the version of Serfnode')
    .exitOverride()
    .showHelpAfterError('(see --help)')
    .configureOutput({
      writeOut: (text) => out.write(text),
      writeErr: (text) => err.write(text),
      outputError: (text) => printError(text.trimEnd(), err),
      getOutHelpWidth: () => out.columns ?? 80,
      getErrHelpWidth: () => err.columns ?? 80,
      getOutHasColors: () => false,
      getErrHasColors: () => false,
    })
  program.helpInformation = renderOverview
  return program
}

/** Only the called command if it is known. Otherwise all, so that Commander can suggest one. */
const commandsToLoad = (argv: readonly string[]): string[] => {
  const [first, second] = argv[0] === 'help' ? argv.slice(1) : argv
  const names = Object.keys(COMMANDS)
  const family = names.filter((name) => topLevelName(name) === first)
  const subcommand = family.filter((name) => name === `${first} ${second}`)
  return [subcommand, family].find((matches) => matches.length > 0) ?? names
}

/** Commander's `help` looks at one word only, so `help host ls` becomes `host help ls`. */
const expandSubcommandHelp = (argv: readonly string[]): string[] => {
  const [first, parent = '', ...rest] = argv
  const isAboutSubcommand = first === 'help' && Object.hasOwn(PARENT_COMMANDS, parent)
  return isAboutSubcommand && rest.length > 0 ? [parent, 'help', ...rest] : [...argv]
}

const register = (program: Program, name: string, command: Command): Program => {
  const [first = '', second] = name.split(' ')
  const parser = second
    ? parentCommand(program, first).command(second, {
        isDefault: DEFAULT_SUBCOMMANDS.includes(name),
      })
    : program.command(first)
  const aliasNote = ALIASES[name] && `This is short for: serfnode ${ALIASES[name]}`
  parser
    .summary(command.summary)
    .description([command.summary, command.description, aliasNote].filter(Boolean).join('\n\n'))
  for (const argument of command.arguments) parser.addArgument(argument)
  for (const option of command.options) parser.addOption(option)
  const examples = command.examples.map(([line, meaning]) => `  ${line}\n      ${meaning}`)
  parser.addHelpText('after', `\nExamples:\n${examples.join('\n')}`)
  // Otherwise `up -V` would only print the version.
  if (command.options.some(({ short }) => short === '-V')) program.enablePositionalOptions()
  if (command.passThrough) {
    program.enablePositionalOptions()
    parser.parent?.enablePositionalOptions()
    parser.passThroughOptions()
  }
  return parser
}

/** Its options are only for the help: by now they follow the subcommand. */
const addComposeParent = async (program: Program): Promise<void> => {
  const { globalOptions } = await import('./compose/global-options.ts')
  const parent = parentCommand(program.enablePositionalOptions(), 'compose')
  for (const option of globalOptions()) parent.addOption(option)
}

const parentCommand = (program: Program, name: string): Program =>
  program.commands.find((existing) => existing.name() === name) ??
  program.command(name).description(PARENT_COMMANDS[name] ?? '')

/**
 * Arguments and options by name, in one object. An argument overrides the option of the same name.
 */
const parsedOptions = (parser: Program): Record<string, unknown> => {
  const args = parser.registeredArguments
    .map((argument, index) => [argument.name(), parser.processedArgs[index]])
    .filter(([, value]) => value !== undefined)
  return { ...parser.opts(), ...Object.fromEntries(args) }
}

const execute = async (
  command: Command,
  options: Record<string, unknown>,
  context: CommandContext,
): Promise<number> => {
  const { allowsRemoteNode } = command
  const needsNode = command.runsIn === 'node' && !command.needsNoNode?.(options)
  if (needsNode && !context.inNode) {
    const { runInNode } = await import('./forward/run-in-node.ts')
    const stdin = command.readsStdin?.(options) ?? false
    return runInNode(context.argv, { node: options['node'], stdin, allowsRemoteNode }, context)
  }
  const run = async (values: object): Promise<number> =>
    (await command.run(values as never, context)) ?? 0
  try {
    return await run(options)
  } catch (error) {
    if (!(allowsRemoteNode && context.inNode)) throw error
    const { retryByOtherName } = await import('./forward/name-fallback.ts')
    return retryByOtherName(error, options['node'], context, (node) => run({ ...options, node }))
  }
}
