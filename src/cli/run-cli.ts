import { CommanderError, Command as Program } from 'commander'
import { VERSION } from '../lib/version.ts'
import { toExitCode } from './cli-error.ts'
import type { Command, CommandContext, ProcessContext } from './command.ts'
import { translateLegacyFlags } from './deploy/legacy-flags.ts'
import { ENGINE_FLAGS_HELP, extractEngineFlags } from './engine/choice.ts'
import { formatError } from './output/format-error.ts'
import { COMMANDS } from './registry.ts'

const describe = (program: Program, command: Command): void => {
  program
    .summary(command.summary)
    .description([command.summary, command.description].filter(Boolean).join('\n\n'))
  for (const one of command.arguments) program.addArgument(one)
  for (const one of command.options) program.addOption(one)
  const lines = command.examples.map(([line, meaning]) => `  ${line}\n      ${meaning}`)
  program.addHelpText('after', `\nExamples:\n${lines.join('\n')}`)
}

/** Arguments and options by name, in one object; an argument beats the option of its name. */
const optionsOf = (program: Program): Record<string, unknown> => {
  const named = program.registeredArguments.map((one, at) => [
    one.name(),
    program.processedArgs[at],
  ])
  const given = named.filter(([, value]) => value !== undefined)
  return { ...program.opts(), ...Object.fromEntries(given) }
}

const execute = async (
  command: Command,
  options: Record<string, unknown>,
  context: CommandContext,
): Promise<number> => {
  const { asksOthers } = command
  const isAboutNode = command.place === 'node' && !command.needsNoNode?.(options)
  if (isAboutNode && !context.inNode) {
    const { runInNode } = await import('./engine/run-in-node.ts')
    const stdin = command.readsStdin?.(options) ?? false
    return runInNode(context.argv, { node: options['node'], stdin, asksOthers }, context)
  }
  const run = async (given: object): Promise<number> =>
    (await command.run(given as never, context)) ?? 0
  try {
    return await run(options)
  } catch (error) {
    if (!(asksOthers && context.inNode)) throw error
    const { retryByContainerName: orByContainer } = await import('./remote/container-fallback.ts')
    const again = (node: string): Promise<number> => run({ ...options, node })
    return orByContainer(error, options['node'], context, again)
  }
}

/** Which command `argv` calls; undefined when all are needed, for the help or a suggestion. */
const calledBy = (argv: readonly string[]): string | undefined => {
  const name = argv[0] === 'help' ? argv[1] : argv[0]
  return name !== undefined && Object.hasOwn(COMMANDS, name) ? name : undefined
}

const runLine = async (context: CommandContext): Promise<number> => {
  const { argv } = context
  // Asked by the completion of a shell, which must be fast and quiet.
  if (argv[0] === '__complete') {
    const { completeNames } = await import('./completion/names.ts')
    for (const name of await completeNames(argv[1], context)) context.out.line(name)
    return 0
  }
  let code = 0
  const program = new Program('serfnode')
    .description('Joins ordinary Docker containers into a cluster.')
    .version(VERSION, '-V, --version', 'print the version of Serfnode')
    .exitOverride()
    .showHelpAfterError('(see --help)')
    .configureOutput({
      writeOut: (text) => context.out.write(text),
      writeErr: (text) => context.err.write(text),
      getOutHelpWidth: () => context.out.columns ?? 80,
      getErrHelpWidth: () => context.err.columns ?? 80,
      getOutHasColors: () => false,
      getErrHasColors: () => false,
    })
  const called = calledBy(argv)
  if (called === undefined) {
    const { settingsHelp } = await import('../spec/settings/settings-help.ts')
    const variables = settingsHelp(context.out.columns ?? 80)
    program.addHelpText(
      'after',
      `${ENGINE_FLAGS_HELP}\n\nVariables of a node (docker run -e, serfnode run -e):\n${variables}`,
    )
  }
  for (const name of called === undefined ? Object.keys(COMMANDS) : [called]) {
    const command = await COMMANDS[name]!()
    const sub = program.command(name)
    describe(sub, command)
    if (command.passesOn) {
      program.enablePositionalOptions()
      sub.passThroughOptions()
    }
    sub.action(async () => {
      code = await execute(command, optionsOf(sub), context)
    })
  }

  await program.parseAsync([...argv], { from: 'user' })
  return code
}

/**
 * Runs the command line `words` (without `node` and `serfnode`) and resolves to its exit code: 0, 2
 * for usage and configuration, 1 for other failures, 130 when it was interrupted.
 */
export const runCli = async (
  words: readonly string[],
  surroundings: ProcessContext,
): Promise<number> => {
  const { err, signal, inNode, docker } = surroundings
  try {
    const { engine, argv: rest } = extractEngineFlags(words)
    const argv = translateLegacyFlags(rest)
    // What is asked of another engine is not about this node.
    const isHere = engine.host === undefined && engine.context === undefined
    const context = { ...surroundings, argv, engine, docker: () => docker(engine) }
    return await runLine({ ...context, inNode: inNode && isHere })
  } catch (error) {
    // Commander has printed its message already.
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2
    if (signal.aborted) return 130
    for (const line of formatError(error, err)) err.line(line)
    return toExitCode(error)
  }
}
