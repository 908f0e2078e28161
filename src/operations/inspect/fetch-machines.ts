import { join } from 'node:path'
import type { Members } from '../../api/client/api-types.ts'
import { createTransport } from '../../api/client/transport.ts'
import { isHostMember } from '../../cluster/catalog/display-state.ts'
import type { AgentContext } from '../../connect/api/agent-api.ts'
import type { DiagnosedPlacement } from '../../views/diagnosis/problem.ts'
import { type Machines, NO_MACHINES } from '../../views/text/machines.ts'
import type { NodeReport } from './collect-report.ts'

const TIMEOUT_MS = 2_000

/**
 * Inside a node: the cluster's hosts, from the local node if it is a host's, else from one that is.
 */
export const fetchMachines = async ({ runDir, signal }: AgentContext): Promise<Machines> => {
  const agent = createTransport({ socketPath: join(runDir, 'control.sock') })
  const get = async <T>(path: string): Promise<T> =>
    JSON.parse(await agent.text(path, { timeoutMs: TIMEOUT_MS, signal }))
  try {
    const { self, members } = await get<Members>('/v1/members')
    const hostNodes = members.filter((member) => member.status === 'alive' && isHostMember(member))
    const source = hostNodes.find(({ id }) => id === self) ?? hostNodes[0]
    if (!source) return NO_MACHINES
    const { hosts, problems } = await get<DiagnosedPlacement>(
      `/v1/nodes/${encodeURIComponent(source.id)}/hosts`,
    )
    return { hosts, members, problems }
  } catch {
    // Without the hosts, the output uses member names, and is still correct.
    return NO_MACHINES
  } finally {
    agent.close()
  }
}

/** Like `fetchMachines`, but does not wait for an agent that is known not to answer. */
export const fetchMachinesForReport = async (
  { agent }: Pick<NodeReport, 'agent'>,
  context: AgentContext,
): Promise<Machines> => (agent.state === 'up' ? fetchMachines(context) : NO_MACHINES)
