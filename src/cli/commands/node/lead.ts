import { createAgentClient } from '../../../connect/api/agent-client.ts'
import { isLocalNode } from '../../../connect/nodes/local-node.ts'
import { findNodes, isOnEngine, selectRunningNode } from '../../../connect/nodes/nodes.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { argument, type CommandContext, defineCommand, jsonOption } from '../../command.ts'
import { captureInNode } from '../../forward/run-in-node.ts'

type LeadCommandOptions = { node?: string; json?: boolean }

/** From outside a node. `name` may also be a role that exactly one node of this engine has. */
const leadFromHost = async (name: string | undefined, context: CommandContext): Promise<string> => {
  const docker = await context.docker()
  const nodes = await findNodes(docker, [name])
  const withRole = nodes.filter(({ boot, state }) => boot?.role === name && state === 'running')
  const [only, second] = withRole
  const isRole = name !== undefined && !isOnEngine(nodes, name) && only !== undefined
  if (isRole && second) {
    const names = withRole.map(({ container }) => container).join(', ')
    throw new CommandError('usage', `several nodes here have the role ${name}`, {
      hint: `name one of them: ${names}`,
    })
  }
  const node = isRole ? only : selectRunningNode(nodes, name, 'give its name')
  return captureInNode(docker, node, ['lead', '--json'], context)
}

const leadFromInside = async (
  name: string | undefined,
  context: CommandContext,
): Promise<string> => {
  const agent = createAgentClient(context, 'lead the role', {
    hint: [{ text: 'it may have worked anyway; check with', command: 'serfnode status' }],
  })
  const { role } = await agent.get('/v1/node')
  if (name !== undefined && name !== role && !(await isLocalNode(name, context))) {
    throw new CommandError('usage', `this node has the role ${role}, not ${name}`, {
      hint: 'a node can only lead its own role',
    })
  }
  return JSON.stringify(await agent.post('/v1/lead'))
}

export const lead = defineCommand<LeadCommandOptions>({
  summary: 'make a node the leader of its role',
  description:
    'The name `leader.ROLE.serf` resolves to it within a second, everywhere. Without this command the oldest member leads. If two nodes claim the lead, the newer claim wins. This is not a lock: during a network partition each side has a leader. See docs/nodes/leaders.md.',
  arguments: [argument('[node]', 'the node, or its role if only one node here has it')],
  options: [jsonOption()],
  examples: [
    ['serfnode lead redis', 'the node redis, or the only node here with this role'],
    ['docker exec NODE serfnode lead', 'the same inside a node, for example in a handler'],
  ],
  runsIn: 'anywhere',
  run: async ({ node, json }, context) => {
    const text = await (context.inNode ? leadFromInside : leadFromHost)(node, context)
    const { role, epoch } = JSON.parse(text) as { role: string; epoch: number }
    context.out.print(
      json ? JSON.stringify({ role, epoch }, null, 2) : `leads ${role}, epoch ${epoch}`,
    )
    return 0
  },
})
