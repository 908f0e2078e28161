import { CliError } from '../../cli-error.ts'
import { argument, type CommandContext, defineCommand, jsonOption } from '../../command.ts'
import { findNodes, isOnEngine, selectRunningNode } from '../../engine/nodes.ts'
import { captureInNode } from '../../engine/run-in-node.ts'
import { leadViaAgent } from '../../local/agent-api.ts'
import { isLocalNode } from '../../remote/remote-node.ts'

type Options = { node?: string; json?: boolean }

/** On the host a role will do, where one node has it. */
const inNode = async (wanted: string | undefined, context: CommandContext): Promise<string> => {
  const docker = await context.docker()
  const nodes = await findNodes(docker, [wanted])
  const ofRole = nodes.filter(({ boot, state }) => boot?.role === wanted && state === 'running')
  const [only, second] = ofRole
  const isRole = wanted !== undefined && !isOnEngine(nodes, wanted) && only !== undefined
  if (isRole && second) {
    const names = ofRole.map(({ container }) => container).join(', ')
    throw new CliError('usage', `several nodes here have the role ${wanted}`, {
      hint: `give one of them: ${names}`,
    })
  }
  const node = isRole ? only : selectRunningNode(nodes, wanted, 'give its name')
  return captureInNode(docker, node, ['lead', '--json'], context)
}

const ownRole = async (wanted: string | undefined, context: CommandContext): Promise<string> => {
  const found = await leadViaAgent(context, async ({ role }) => {
    if (wanted === undefined || wanted === role || (await isLocalNode(wanted, context))) return
    throw new CliError('usage', `this node has the role ${role}, not ${wanted}`, {
      hint: 'a node can only lead its own role',
    })
  })
  return JSON.stringify(found)
}

export const lead = defineCommand<Options>({
  summary: 'make a node the leader of its role',
  description:
    'The name `leader.ROLE.serf` leads to it within a second, everywhere. Without this command the oldest member leads. If two nodes claim to lead, the newer claim wins. This is not a lock: during a network split each side has a leader. See docs/nodes/leaders.md.',
  arguments: [argument('[node]', 'the node, or its role if only one node here has it')],
  options: [jsonOption()],
  examples: [
    ['serfnode lead redis', 'the node redis, or the only node here with this role'],
    ['docker exec NODE serfnode lead', 'the same inside a node, for example in a handler'],
  ],
  place: 'anywhere',
  run: async ({ node, json }, context) => {
    const text = await (context.inNode ? ownRole : inNode)(node, context)
    const { role, epoch } = JSON.parse(text) as { role: string; epoch: number }
    context.out.line(
      json ? JSON.stringify({ role, epoch }, null, 2) : `leads ${role}, epoch ${epoch}`,
    )
    return 0
  },
})
