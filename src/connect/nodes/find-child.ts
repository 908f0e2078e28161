// Finds the child that `serfnode exec` means by a node or a role, on any machine of the cluster.
import type { Member } from '../../api/client/api-types.ts'
import { CHILDREN_TUNNEL_PREFIX } from '../../api/server/tunnel.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { HostClient } from '../api/host-client.ts'
import type { ConnectContext } from '../context.ts'
import { connectHostEngine } from '../engine/host-engines.ts'
import { findGateway, findMembers, reachMember } from './gateway.ts'
import { findNodes, isOnEngine, type NodeOnEngine, resolveNode } from './nodes.ts'

export type ChildContainer = { docker: Docker; containerId: string }

type ChildChoice = { name: string; container: string; isRunning: boolean }

/**
 * `target` is `NODE` or `ROLE`, with `/CHILD` if there are several. `index` counts the nodes of a role
 * from the oldest. Undefined if there is no such node or role. Throws CommandError.
 */
export const findChildContainer = async (
  target: string,
  index: number | undefined,
  context: ConnectContext,
): Promise<ChildContainer | undefined> => {
  const [name = '', child] = target.split('/')
  const docker = await context.docker()
  const nodes = await findNodes(docker, index === undefined ? [name] : [])
  if (isOnEngine(nodes, name) && index === undefined)
    return findLocalChild(docker, resolveNode(nodes, name), child)
  const gateway = await findGateway(context)
  const members = gateway ? await findMembers(gateway, name, context) : []
  if (!gateway || members.length === 0) return undefined
  const member = members[(index ?? 1) - 1]
  if (!member) {
    throw new CommandError('not-found', `${name} has no node number ${index}`, {
      hint: `its nodes: ${members.map((each) => each.name).join(', ')}`,
    })
  }
  const local = nodes.find(({ boot }) => boot?.id === member.id)
  return local ? findLocalChild(docker, local, child) : findRemoteChild(gateway, member, child)
}

const findLocalChild = async (docker: Docker, node: NodeOnEngine, child: string | undefined) => {
  const labels = [`${LABEL.owner}=${node.containerId}`, LABEL.child]
  const children = (await docker.listContainers({ all: true, labels })).map(
    ({ Id, Labels, State }) => ({
      name: Labels[LABEL.child] ?? '',
      container: Id,
      isRunning: State === 'running',
    }),
  )
  return { docker, containerId: chooseChild(node.name, children, child) }
}

const findRemoteChild = async (
  gateway: HostClient,
  { id, name }: Member,
  child: string | undefined,
) => {
  const { children } = await reachMember(gateway, id).get('/v1/children')
  const choices = children.map((each) => ({ ...each, isRunning: each.state === 'running' }))
  const containerId = chooseChild(name, choices, child)
  const docker = connectHostEngine(gateway, { id: `${CHILDREN_TUNNEL_PREFIX}${id}`, name })
  await docker.ping().catch((cause: unknown) => {
    throw new CommandError('failed', `node ${name} does not run commands for other machines`, {
      cause,
      hint: 'it has SERFNODE_API=read or off; run the command on its machine',
    })
  })
  return { docker, containerId }
}

/** Without a name, the only child that runs. */
export const chooseChild = (
  node: string,
  children: readonly ChildChoice[],
  name: string | undefined,
): string => {
  const [first, second] = children.filter(
    (each) => each.isRunning && each.name === (name ?? each.name),
  )
  if (first && !second) return first.container
  const targets = children.map((each) => `${node}/${each.name}`).join(', ')
  if (second)
    throw new CommandError('usage', `node ${node} has several children`, {
      hint: `name one of them: ${targets}`,
    })
  if (name !== undefined && !children.some((each) => each.name === name))
    throw new CommandError('not-found', `node ${node} has no child ${name}`, {
      hint: `its children: ${targets || 'none'}`,
    })
  throw new CommandError(
    'conflict',
    `${name === undefined ? 'no child' : `child ${name}`} of node ${node} is ${name === undefined ? '' : 'not '}running`,
    {
      hint: [{ text: 'see why with', command: `serfnode status --node ${node}` }],
    },
  )
}
