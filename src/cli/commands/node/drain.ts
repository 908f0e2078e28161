import { createAgentClient } from '../../../connect/api/agent-client.ts'
import { findHost, isHostNode } from '../../../connect/nodes/find-host.ts'
import { isLocalNode } from '../../../connect/nodes/local-node.ts'
import { findNodes, isOnEngine, resolveNode } from '../../../connect/nodes/nodes.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { drainHost } from '../../../operations/hosts/drain-host.ts'
import { followMoves, hostPath } from '../../../operations/hosts/follow-moves.ts'
import { argument, type CommandContext, defineCommand } from '../../command.ts'
import { runInNode } from '../../forward/run-in-node.ts'
import { withDataOption } from '../../options/hosts.ts'

/** Children may take a long time to stop. */
const DRAIN_TIMEOUT_MS = 600_000

type DrainCommandOptions = { node?: string; withData?: boolean }

/** The host that `name` refers to; undefined if it refers to another node of this engine. */
const findTargetHost = async (name: string | undefined, context: CommandContext) => {
  if (context.inNode && !isHostNode(context.env)) return undefined
  const client = await findHost(context)
  if (!client) return undefined
  const nodes = await findNodes(client.docker, [name])
  if (name !== undefined && !isOnEngine(nodes, name)) return { client, name }
  const isLocalHost =
    name === undefined
      ? context.inNode || nodes.length === 1
      : resolveNode(nodes, name).containerId === client.id
  return isLocalHost ? { client, name: (await client.hosts()).self } : undefined
}

/** A node is drained by its own agent, so for a node the command is forwarded into it. */
const createRun =
  (verb: 'drain' | 'undrain') =>
  async ({ node, withData }: DrainCommandOptions, context: CommandContext): Promise<number> => {
    const host = await findTargetHost(node, context)
    if (host && verb === 'drain') return drainHost(host.client, host.name, { withData }, context)
    if (host) {
      await followMoves(host.client, hostPath(host.name), { drained: false }, context)
      return 0
    }
    if (withData)
      throw new CommandError('usage', "--with-data is for hosts; a node's children do not move")
    if (!context.inNode) return runInNode([verb], { node, stdin: false }, context)
    if (!(await isLocalNode(node, context))) {
      throw new CommandError('usage', `this command runs inside a node other than ${node}`, {
        hint: `on its host: serfnode ${verb} ${node}`,
      })
    }
    await createAgentClient(context, `${verb} the node`, {
      timeoutMs: DRAIN_TIMEOUT_MS,
      hint: [{ text: 'it may still be in progress; check with', command: 'serfnode ps' }],
    }).post(`/v1/${verb}`)
    return 0
  }

const nodeArgument = () =>
  argument(
    '[node]',
    'container name, id or node name, or a host; optional if there is only one node',
  )

export const drain = defineCommand<DrainCommandOptions>({
  summary: 'take a node out of service',
  description:
    'Other nodes stop using its service at once. Its children are stopped after SERFNODE_DRAIN, so that requests in flight can finish. The node itself stays in the cluster. With the name of a host, this is serfnode host drain.',
  arguments: [nodeArgument()],
  options: [withDataOption()],
  examples: [['serfnode drain web', 'before maintenance; then: serfnode undrain web']],
  runsIn: 'anywhere',
  run: createRun('drain'),
})

export const undrain = defineCommand<DrainCommandOptions>({
  summary: 'put a drained node back into service',
  description: 'With the name of a host, this is serfnode host undrain.',
  arguments: [nodeArgument()],
  options: [],
  examples: [['serfnode undrain web', 'starts its children; other nodes find it once all run']],
  runsIn: 'anywhere',
  run: createRun('undrain'),
})
