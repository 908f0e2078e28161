import { findNodes, isOnEngine } from '../../connect/nodes/nodes.ts'
import { CommandError } from '../../lib/command-error.ts'
import { fetchMemberStatuses } from '../../operations/inspect/cluster-view.ts'
import { fetchMachines } from '../../operations/inspect/fetch-machines.ts'
import { inferNodeContainer } from '../../operations/inspect/remote-status.ts'
import { toMemberName, useHostName } from '../../views/text/machines.ts'
import type { CommandContext } from '../command.ts'
import { runInNode, stripNodeOption } from './run-in-node.ts'

/**
 * Handles a `--node` that names no member. If it names a container on this engine, runs the command
 * in there. If it names a host or a container on another host, calls `retry` with that node.
 * Otherwise rethrows `error`.
 */
export const retryByOtherName = async (
  error: unknown,
  node: unknown,
  context: CommandContext,
  retry: (node: string) => Promise<number>,
): Promise<number> => {
  const isUnknown = error instanceof CommandError && error.code === 'no-node'
  if (!isUnknown || typeof node !== 'string') throw error
  if (await isOnLocalEngine(node, context)) {
    const isOption = stripNodeOption(context.argv).length < context.argv.length
    // `status` takes its node as an argument too.
    const argv = isOption ? context.argv : context.argv.filter((word) => word !== node)
    return runInNode(argv, { node, stdin: false }, context)
  }
  const hostNode = toMemberName(await fetchMachines(context), node)
  if (hostNode !== node) {
    return retry(hostNode).catch((failure: unknown) => {
      if (failure instanceof CommandError)
        failure.message = useHostName(failure.message, hostNode, node)
      throw failure
    })
  }
  const remoteNode = await findNodeByContainer(node, context)
  if (remoteNode === undefined) throw error
  return retry(remoteNode)
}

const isOnLocalEngine = async (node: string, { docker }: CommandContext): Promise<boolean> => {
  try {
    return isOnEngine(await findNodes(await docker(), [node]), node)
  } catch {
    // This node has no Docker socket, or the engine does not answer: search the cluster instead.
    return false
  }
}

/**
 * Finds the node in the container of this name, on any host. Throws CommandError `usage` if there are
 * several.
 */
const findNodeByContainer = async (
  container: string,
  context: CommandContext,
): Promise<string | undefined> => {
  const results = await fetchMemberStatuses(context)
  const running = results.flatMap(({ answer }) => ('status' in answer ? answer.status : []))
  const [match, second] = running.filter((status) => inferNodeContainer(status) === container)
  if (match && second) {
    const both = [match, second].map(({ name, serf_ip }) => `${name} (${serf_ip})`).join(' and ')
    throw new CommandError('usage', `several hosts have a container ${container}: ${both}`, {
      hint: 'give the name of the node',
    })
  }
  const isNameUnique = running.filter(({ name }) => name === match?.name).length === 1
  return isNameUnique ? match?.name : match?.id
}
