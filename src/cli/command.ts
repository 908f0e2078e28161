// The contract between `run-cli.ts` and the files under `commands/`: what a command declares and
// what it may use. Help, shell completion and the command reference derive from these declarations.

import { Argument, Option } from 'commander'
import type { OpenClusterSession } from '../connect/clusters/cluster-session.ts'
import type { Docker } from '../drivers/docker/client.ts'
import type { EngineChoice } from '../drivers/docker/endpoint/resolve.ts'
import type { StreamingContext } from '../operations/context.ts'

export type CommandContext = StreamingContext & {
  /** The command line, without `node`, `serfnode` and the options that choose the engine. */
  argv: readonly string[]
}

/** The part of the context that exists before the command line is parsed. */
export type ProcessContext = Omit<CommandContext, 'argv' | 'engine' | 'docker'> & {
  docker(choice: EngineChoice, env: NodeJS.ProcessEnv): Promise<Docker>
  /** The remembered cluster that `choice` or this machine's selection means, if any. */
  findCluster?(
    choice: EngineChoice,
    context: Pick<CommandContext, 'env' | 'err'>,
  ): Promise<OpenClusterSession | undefined>
}

/** One command of `serfnode`: a file under `commands/`. */
export type Command = {
  /** One line, for the list of commands. */
  summary: string
  /** Details for the command's own help. */
  description?: string
  arguments: Argument[]
  options: Option[]
  /** In `serfnode compose`: other spellings of long flags, which no help shows. */
  flagAliases?: Readonly<Record<string, string>>
  /** Example command lines, each with an explanation. */
  examples: [line: string, meaning: string][]
  /** `node`: the command is about one node, and is forwarded into it when called from outside. */
  runsIn: 'node' | 'anywhere'
  /** Whether these options let a `node` command run without a node. */
  needsNoNode?(options: Record<string, unknown>): boolean
  /** Whether `--node` may name a node on another engine, which a local node then queries. */
  allowsRemoteNode?: true
  /** Whether it reads stdin, which must then be forwarded into the node. */
  readsStdin?(options: Record<string, unknown>): boolean
  /** Everything after the first argument is another command line: do not parse its options. */
  passThrough?: true
  /** May refuse the command line before it is parsed. */
  checkLine?(options: readonly Option[], context: CommandContext): Promise<void>
  /** Resolves to the exit code; undefined means 0. */
  run(options: never, context: CommandContext): Promise<number | undefined>
}

export type CommandLoader = () => Promise<Command>

/** Defines a command whose `run` receives its arguments and options by name, typed as `Options`. */
export const defineCommand = <Options>(
  command: Omit<Command, 'run'> & {
    run(options: Options, context: CommandContext): Promise<number | undefined>
  },
): Command => command as Command

export const argument = (name: string, description: string): Argument =>
  new Argument(name, description)

export const option = (flags: string, description: string): Option => new Option(flags, description)

/** A repeatable option whose values are collected in an array. */
export const listOption = (flags: string, description: string): Option =>
  new Option(flags, description).argParser((value: string, values: string[] = []) => [
    ...values,
    value,
  ])

export const jsonOption = (): Option => new Option('--json', 'print JSON')

export const nodeOption = (): Option =>
  new Option('--node <name>', 'the node to query: container name or id, node name or host name')

export const anyNodeOption = (): Option =>
  new Option(
    '--node <name>',
    'the node to query, on any host: container name, node name, host name or member id; on this engine also container id',
  )
