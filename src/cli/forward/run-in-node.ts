import { toPrefixVariable } from '../../connect/clusters/command-prefix.ts'
import { watchedExec } from '../../connect/engine/watched-exec.ts'
import {
  CLI_PATH,
  findNodes,
  findUnambiguousNode,
  isOnEngine,
  listNodes,
  type NodeOnEngine,
  selectRunningNode,
} from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { CommandContext } from '../command.ts'
import { ENDS_WITH_STDIN, readStdin } from '../input/stdin.ts'

const CAPTURE_TIMEOUT_MS = 10_000

/** Removes `--node NAME`, which has been resolved here. Words after `--` are kept. */
export const stripNodeOption = (argv: readonly string[]): string[] => {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length
  const options = argv.slice(0, end).filter((word, index, words) => {
    return !word.startsWith('--node=') && word !== '--node' && words[index - 1] !== '--node'
  })
  return [...options, ...argv.slice(end)]
}

// The command in the node has no terminal, so pass on the size and colour support of this one,
// and how its advice begins.
const terminalEnv = (context: Pick<CommandContext, 'out' | 'env' | 'engine'>): string[] => {
  const { out, env } = context
  const plain = out.paint('bold', 'x') === 'x'
  return [
    toPrefixVariable(context),
    ...(out.columns === undefined ? [] : [`COLUMNS=${out.columns}`]),
    plain ? 'NO_COLOR=1' : 'FORCE_COLOR=1',
    ...(env['TERM'] ? [`TERM=${env['TERM']}`] : []),
  ]
}

/**
 * Runs a command line inside a node and returns its stdout. Rejects with CommandError `failed` and its
 * stderr.
 */
export const captureInNode = async (
  docker: Docker,
  { containerId, container }: NodeOnEngine,
  argv: readonly string[],
  context: Pick<CommandContext, 'out' | 'env' | 'signal' | 'engine'>,
): Promise<string> => {
  const { exitCode, stdout, stderr } = await docker.exec(containerId, {
    cmd: [CLI_PATH, ...argv],
    env: terminalEnv(context),
    timeoutMs: CAPTURE_TIMEOUT_MS,
    signal: context.signal,
  })
  if (exitCode === 0) return stdout
  const reason = stderr.replace(/^error: /, '').trim() || `exit ${exitCode}`
  throw new CommandError('failed', `run a command in node ${container}: ${reason}`)
}

type RunInNodeOptions = {
  /** The value of `--node`, if given. */
  node: unknown
  /** Whether to forward stdin. */
  stdin: boolean
  /** Whether a local node may query a node that is not on this engine. */
  allowsRemoteNode?: boolean | undefined
}

/** Chooses the container that runs the command. `isRemote`: that node has to query another one. */
const chooseContainer = async (
  docker: Docker,
  argv: readonly string[],
  { node, allowsRemoteNode = false }: RunInNodeOptions,
): Promise<{ containerId: string; isRemote: boolean }> => {
  const name = typeof node === 'string' ? node : undefined
  const listed = await listNodes(docker)
  const unambiguous = findUnambiguousNode(listed, name)
  if (unambiguous !== undefined) return { containerId: unambiguous, isRemote: false }
  const nodes = await findNodes(docker, [name])
  const isRemote = allowsRemoteNode && name !== undefined && !isOnEngine(nodes, name)
  const chooseHint = `run the command inside a node: docker exec NODE serfnode ${argv.join(' ')}`
  const { containerId } = isRemote
    ? selectRunningNode(nodes, undefined, chooseHint)
    : selectRunningNode(nodes, name)
  return { containerId, isRemote }
}

/**
 * Runs a command line inside a node of this engine, streams its output, and resolves to its exit
 * code.
 */
export const runInNode = async (
  argv: readonly string[],
  options: RunInNodeOptions,
  context: CommandContext,
): Promise<number> => {
  const { stdin } = options
  const docker = await context.docker()
  const { containerId, isRemote } = await chooseContainer(docker, argv, options)
  const stream = await watchedExec(docker, containerId, {
    cmd: [CLI_PATH, ...(isRemote ? argv : stripNodeOption(argv))],
    env: [...terminalEnv(context), ...(stdin ? [] : [ENDS_WITH_STDIN])],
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
