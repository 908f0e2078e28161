import { CliError } from '../../cli-error.ts'
import { argument, type Command, type CommandContext, defineCommand } from '../../command.ts'
import { findNodes, isOnEngine, resolveNode } from '../../engine/nodes.ts'
import { runInNode } from '../../engine/run-in-node.ts'
import { followMoves, hostPath } from '../../hosts/follow-moves.ts'
import { findHost, isHostNode } from '../../hosts/host-node.ts'
import { drainViaAgent } from '../../local/agent-api.ts'
import { isLocalNode } from '../../remote/remote-node.ts'

type Options = { node?: string }
type Verb = 'drain' | 'undrain'

/** The host of services that is meant, if it is no other node of this engine. */
const hostMeant = async (name: string | undefined, context: CommandContext) => {
  if (context.inNode && !isHostNode(context.env)) return undefined
  const host = await findHost(context)
  if (!host) return undefined
  const nodes = await findNodes(host.docker)
  if (name !== undefined && !isOnEngine(nodes, name)) return { host, name }
  const isOwn =
    name === undefined
      ? context.inNode || nodes.length === 1
      : resolveNode(nodes, name).containerId === host.id
  return isOwn ? { host, name: (await host.hosts()).self } : undefined
}

/** For a node, the same command runs inside the node, whose agent does it. */
const run =
  (verb: Verb) =>
  async ({ node }: Options, context: CommandContext): Promise<number> => {
    const meant = await hostMeant(node, context)
    if (meant) {
      await followMoves(meant.host, hostPath(meant.name), { drained: verb === 'drain' }, context)
      return 0
    }
    if (!context.inNode) return runInNode([verb], { node, stdin: false }, context)
    if (!(await isLocalNode(node, context))) {
      throw new CliError('usage', `this command runs inside a node other than ${node}`, {
        hint: `on its host: serfnode ${verb} ${node}`,
      })
    }
    await drainViaAgent(verb, context)
    return 0
  }

const node = () =>
  argument(
    '[node]',
    'container name, id or node name, or a host; optional if there is only one node',
  )

export const drain: Command = defineCommand<Options>({
  summary: 'take a node or a host out of use',
  description:
    'Other nodes stop using the service at once. Its children are stopped after SERFNODE_DRAIN, so that requests that are on their way still get their answer. The node itself stays in the cluster. If a host is drained, its replicas move to other hosts, except those with data.',
  arguments: [node()],
  options: [],
  examples: [['serfnode drain web', 'before work on its host; then: serfnode undrain web']],
  place: 'anywhere',
  run: run('drain'),
})

export const undrain: Command = defineCommand<Options>({
  summary: 'use a drained node or host again',
  arguments: [node()],
  options: [],
  examples: [['serfnode undrain web', 'starts its children; others find it when all run']],
  place: 'anywhere',
  run: run('undrain'),
})
