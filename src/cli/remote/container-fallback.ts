import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { findNodes, isOnEngine } from '../engine/nodes.ts'
import { runInNode, stripNodeOption } from '../engine/run-in-node.ts'
import { fetchMemberStatuses } from './cluster-view.ts'
import { inferNodeContainer } from './remote-status.ts'

/**
 * When the cluster has no member of this name, it may be the name of a container. One of this engine is
 * known to the engine: the command runs in there. Of those elsewhere the nodes tell, and `again` runs the
 * command for the node that is found. Else rejects with `error`.
 */
export const retryByContainerName = async (
  error: unknown,
  node: unknown,
  context: CommandContext,
  again: (node: string) => Promise<number>,
): Promise<number> => {
  const isUnknown = error instanceof CliError && error.code === 'no-node'
  if (!isUnknown || typeof node !== 'string') throw error
  if (await isHere(node, context)) {
    const isOption = stripNodeOption(context.argv).length < context.argv.length
    // `status` takes its node as an argument too.
    const argv = isOption ? context.argv : context.argv.filter((word) => word !== node)
    return runInNode(argv, { node, stdin: false }, context)
  }
  const found = await nodeIn(node, context)
  if (found === undefined) throw error
  return again(found)
}

const isHere = async (node: string, { docker }: CommandContext): Promise<boolean> => {
  try {
    return isOnEngine(await findNodes(await docker(), [node]), node)
  } catch {
    // No socket in here, or an engine that does not answer: the cluster is asked.
    return false
  }
}

/** The node in the container of this name, wherever it runs. Throws CliError `usage` for several. */
const nodeIn = async (container: string, context: CommandContext): Promise<string | undefined> => {
  const all = await fetchMemberStatuses(context)
  const running = all.flatMap(({ answer }) => ('status' in answer ? answer.status : []))
  const [found, second] = running.filter((status) => inferNodeContainer(status) === container)
  if (found && second) {
    const both = [found, second].map(({ name, serf_ip }) => `${name} (${serf_ip})`).join(' and ')
    throw new CliError('usage', `several hosts have a container ${container}: ${both}`, {
      hint: 'give the name of the node',
    })
  }
  const isAlone = running.filter(({ name }) => name === found?.name).length === 1
  return isAlone ? found?.name : found?.id
}
