import { Argument, Option } from 'commander'
import type { Docker } from '../drivers/docker/client.ts'
import type { EngineChoice } from '../drivers/docker/endpoint/resolve.ts'
import type { Screen } from './output/screen.ts'

/** Standard input; `setRawMode` where it is a terminal. */
export type Stdin = AsyncIterable<Uint8Array> & {
  isTTY?: boolean
  setRawMode?(on: boolean): unknown
}

/** What a command may use; each thing is opened only when the command asks for it. */
export type CommandContext = {
  /** The command line, without `node`, `serfnode` and the options that choose the engine. */
  argv: readonly string[]
  /** The options that choose the engine. */
  engine: EngineChoice
  env: NodeJS.ProcessEnv
  cwd: string
  stdin: Stdin
  out: Screen
  err: Screen
  /** Aborts on Ctrl-C and SIGTERM. */
  signal: AbortSignal
  /** Whether this process runs inside a node. */
  inNode: boolean
  /** The folder of the node's run-time files, `/run/serfnode`. */
  runDir: string
  /** The engine that is meant: see `engine`, DOCKER_HOST, the current context, or this machine's. */
  docker(): Promise<Docker>
}

/** What is there before a command line is read. */
export type ProcessContext = Omit<CommandContext, 'argv' | 'engine' | 'docker'> & {
  docker(choice: EngineChoice): Promise<Docker>
}

/** One command of `serfnode`: a file under `commands/`. */
export type Command = {
  /** One line, for the list of commands. */
  summary: string
  /** More, for its own help. */
  description?: string
  arguments: Argument[]
  options: Option[]
  /** Command lines, with what they do. */
  examples: [line: string, meaning: string][]
  /** `node`: about one node, so it runs inside that node wherever it was called. */
  place: 'node' | 'anywhere'
  /** Whether a command about a node can run without one this time. */
  needsNoNode?(options: Record<string, unknown>): boolean
  /** Whether `--node` may name a node on another engine; a node of this engine then asks it. */
  asksOthers?: true
  /** Whether it reads stdin, which then has to travel into the node. */
  readsStdin?(options: Record<string, unknown>): boolean
  /** What follows its first argument is a command line of its own, whose options are none of ours. */
  passesOn?: true
  /** Resolves to the exit code; nothing means 0. */
  run(options: never, context: CommandContext): Promise<number | undefined>
}

/** A command whose `run` gets its arguments and options by their names, as `Options` lists them. */
export const defineCommand = <Options>(
  command: Omit<Command, 'run'> & {
    run(options: Options, context: CommandContext): Promise<number | undefined>
  },
): Command => command as Command

export const argument = (name: string, description: string): Argument =>
  new Argument(name, description)

export const option = (flags: string, description: string): Option => new Option(flags, description)

/** An option that may stand several times, for a list. */
export const listOption = (flags: string, description: string): Option =>
  new Option(flags, description).argParser((value: string, before: string[] = []) => [
    ...before,
    value,
  ])

export const jsonOption = (): Option => new Option('--json', 'print JSON, for programs')

export const nodeOption = (): Option =>
  new Option('--node <name>', 'the node to ask: container name, id or node name')

export const anyNodeOption = (): Option =>
  new Option(
    '--node <name>',
    'the node to ask, on any host: container name, node name or member id; on this engine also container id',
  )
