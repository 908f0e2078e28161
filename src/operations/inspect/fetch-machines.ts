import { isHostMember } from '../../cluster/catalog/display-state.ts'
import {
  type AgentContext,
  createAgentClient,
  createMemberClient,
} from '../../connect/api/agent-client.ts'
import { type Machines, NO_MACHINES } from '../../views/text/machines.ts'
import type { NodeReport } from './collect-report.ts'

const TIMEOUT_MS = 2_000

/**
 * Inside a node: the cluster's hosts, from the local node if it is a host's, else from one that is.
 */
export const fetchMachines = async (context: AgentContext): Promise<Machines> => {
  const agent = createAgentClient(context, 'list the members', { timeoutMs: TIMEOUT_MS })
  try {
    const { self, members } = await agent.get('/v1/members')
    const hostNodes = members.filter((member) => member.status === 'alive' && isHostMember(member))
    const source = hostNodes.find(({ id }) => id === self) ?? hostNodes[0]
    if (!source) return NO_MACHINES
    const { hosts, problems } = await createMemberClient(context, source.id, TIMEOUT_MS).get(
      '/v1/hosts',
    )
    return { hosts, members, problems }
  } catch {
    // Without the hosts, the output uses member names, and is still correct.
    return NO_MACHINES
  }
}

/** Like `fetchMachines`, but does not wait for an agent that is known not to answer. */
export const fetchMachinesForReport = async (
  { agent }: Pick<NodeReport, 'agent'>,
  context: AgentContext,
): Promise<Machines> => (agent.state === 'up' ? fetchMachines(context) : NO_MACHINES)
