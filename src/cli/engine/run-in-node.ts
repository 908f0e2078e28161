import type { Docker } from '../../drivers/docker/client.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { ENDS_WITH_STDIN, readStdin } from '../input/stdin.ts'
import {
  describeNodes,
  type EngineNode,
  findUnambiguousNode,
  isOnEngine,
  listNodes,
  selectRunningNode,
} from './nodes.ts'

const CLI = '/usr/local/bin/serfnode'
const CAPTURE_MS = 10_000

/** `argv` without `--node NAME`, which is answered here; what follows `--` stays as it is. */
export const stripNodeOption = (argv: readonly string[]): string[] => {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length
  const ours = argv.slice(0, end).filter((word, at, words) => {
    return !word.startsWith('--node=') && word !== '--node' && words[at - 1] !== '--node'
  })
  return [...ours, ...argv.slice(end)]
}

// The terminal is here, so the command is told its size and colours.
const terminal = ({ out, env }: Pick<CommandContext, 'out' | 'env'>): string[] => {
  const plain = out.paint('bold', 'x') === 'x'
  return [
    ...(out.columns === undefined ? [] : [`COLUMNS=${out.columns}`]),
    plain ? 'NO_COLOR=1' : 'FORCE_COLOR=1',
    ...(env['TERM'] ? [`TERM=${env['TERM']}`] : []),
  ]
}

/** What a command line prints inside a node. Rejects with CliError `failed`, its own words in it. */
export const captureInNode = async (
  docker: Docker,
  { containerId, container }: EngineNode,
  argv: readonly string[],
  context: Pick<CommandContext, 'out' | 'env' | 'signal'>,
): Promise<string> => {
  const { exitCode, stdout, stderr } = await docker.exec(containerId, {
    cmd: [CLI, ...argv],
    env: terminal(context),
    timeoutMs: CAPTURE_MS,
    signal: context.signal,
  })
  if (exitCode === 0) return stdout
  const why = stderr.replace(/^error: /, '').trim() || `exit ${exitCode}`
  throw new CliError('failed', `run a command in node ${container}: ${why}`)
}

export type RunInNodeOptions = {
  /** The node that is named, if one is. */
  node: unknown
  /** Whether what is read from stdin goes along. */
  stdin: boolean
  /** Whether a node that is not on this engine can be asked by one that is. */
  asksOthers?: boolean | undefined
}

/** The container in which to run a command; `isFar`: it has to ask a node elsewhere. */
const chooseContainer = async (
  docker: Docker,
  argv: readonly string[],
  { node, asksOthers = false }: RunInNodeOptions,
): Promise<{ containerId: string; isFar: boolean }> => {
  const wanted = typeof node === 'string' ? node : undefined
  const listed = await listNodes(docker)
  const obvious = findUnambiguousNode(listed, wanted)
  if (obvious !== undefined) return { containerId: obvious, isFar: false }
  const nodes = await describeNodes(docker, listed)
  const isFar = asksOthers && wanted !== undefined && !isOnEngine(nodes, wanted)
  const how = `run the command inside a node: docker exec NODE serfnode ${argv.join(' ')}`
  const { containerId } = isFar
    ? selectRunningNode(nodes, undefined, how)
    : selectRunningNode(nodes, wanted)
  return { containerId, isFar }
}

/**
 * Runs the same command line inside a node of this engine, output passing through as it comes, and
 * resolves to its exit code.
 */
export const runInNode = async (
  argv: readonly string[],
  options: RunInNodeOptions,
  context: CommandContext,
): Promise<number> => {
  const { stdin } = options
  const docker = await context.docker()
  const { containerId, isFar } = await chooseContainer(docker, argv, options)
  const stream = await docker.execStream(containerId, {
    cmd: [CLI, ...(isFar ? argv : stripNodeOption(argv))],
    env: [...terminal(context), ...(stdin ? [] : [ENDS_WITH_STDIN])],
    ...(stdin ? { stdin: await readStdin(context.stdin) } : { holdsStdin: true }),
    signal: context.signal,
  })
  const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() }
  for await (const { stream: name, data } of stream.output) {
    const screen = name === 'stdout' ? context.out : context.err
    screen.write(decoders[name].decode(data, { stream: true }))
  }
  return context.signal.aborted ? 130 : stream.exitCode()
}
