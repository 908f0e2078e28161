import type { Members } from '../../api/client/api-types.ts'
import {
  type AgentContext,
  createAgentClient,
  createMemberClient,
} from '../../connect/api/agent-client.ts'
import { NodeError } from '../../connect/api/node-error.ts'
import { forEachConcurrently } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { ReportedNodeStatus } from '../../views/node-status.ts'
import { formatPorts } from '../../views/text/format.ts'
import type { EngineNodeView } from './node-views.ts'
import { fetchRemoteStatus, inferNodeContainer } from './remote-status.ts'

/** How long a node may take to answer. */
const NODE_TIMEOUT_MS = 5_000
/** An agent forwards at most 64 requests at a time, and has other clients too. */
const MAX_CONCURRENT = 32

/** A node as `ps --cluster --json` prints it: like `ps`, from what its agent reports. */
export type ClusterNodeView = Omit<EngineNodeView, 'container' | 'image'> & {
  /** The address of its host; absent when all nodes are on one Docker engine. */
  host?: string
  container?: string
  /** The Serfnode version. */
  version?: string
}

type ClusterMember = Members['members'][number]

/**
 * Lists all nodes of the cluster, queried through the local agent. A node that does not answer is
 * listed with the reason. Rejects with CommandError if the local agent does not answer.
 */
export const listClusterNodes = async (context: AgentContext): Promise<ClusterNodeView[]> => {
  const results = await fetchMemberStatuses(context)
  const isOnHosts = results.some(
    ({ answer }) => 'status' in answer && answer.status.reach === 'hosts',
  )
  const views = results.map(({ member, answer }) =>
    'status' in answer
      ? toNodeView(answer.status)
      : toUnreachableView(member, answer.reason, isOnHosts),
  )
  return views.sort(byHostAndName)
}

export const byHostAndName = (a: ClusterNodeView, b: ClusterNodeView): number =>
  compare(a.host, b.host) || compare(a.node, b.node)

type StatusResult = { status: ReportedNodeStatus } | { reason: string }

/** The status of each member that has not left. */
export const fetchMemberStatuses = async (
  context: AgentContext,
): Promise<{ member: ClusterMember; answer: StatusResult }[]> => {
  const members = await listCurrentMembers(context)
  const results: { member: ClusterMember; answer: StatusResult }[] = []
  await forEachConcurrently(members, MAX_CONCURRENT, async (member) => {
    results.push({ member, answer: await fetchStatus(member, context) })
  })
  return results
}

/** A node that failed and came back under the same name is listed once. */
const listCurrentMembers = async (context: AgentContext): Promise<ClusterMember[]> => {
  const { members } = await createAgentClient(context, 'list the members').get('/v1/members')
  const aliveNames = new Set(
    members.flatMap(({ name, status }) => (status === 'alive' ? name : [])),
  )
  return members.filter(
    ({ name, status }) => status !== 'left' && (status === 'alive' || !aliveNames.has(name)),
  )
}

const fetchStatus = async (
  { id, status }: ClusterMember,
  context: AgentContext,
): Promise<StatusResult> => {
  if (status !== 'alive') return { reason: '' }
  try {
    return { status: await fetchRemoteStatus(createMemberClient(context, id, NODE_TIMEOUT_MS)) }
  } catch (error) {
    context.signal.throwIfAborted()
    return { reason: error instanceof NodeError ? error.failure.detail : describeError(error) }
  }
}

const toNodeView = (status: ReportedNodeStatus): ClusterNodeView => {
  const { id, name, role, cluster, phase, reach, serf_ip, version, warnings, children } = status
  const container = inferNodeContainer(status)
  return {
    id,
    node: name,
    ...(reach === 'hosts' && serf_ip !== undefined && { host: serf_ip }),
    ...(container !== undefined && { container }),
    role,
    cluster,
    state: 'running',
    phase,
    ...(version !== undefined && { version }),
    ports: formatPorts(status.ports ?? {})
      .split(', ')
      .filter(Boolean),
    warnings,
    ...(status.steps && { steps: status.steps }),
    children: children.map(({ since: _, ...child }) => child),
  }
}

const toUnreachableView = (
  { id, name, role, status, addr }: ClusterMember,
  reason: string,
  isOnHosts: boolean,
): ClusterNodeView => ({
  id,
  node: name,
  ...(isOnHosts && { host: addr }),
  role,
  state: status === 'alive' ? 'silent' : status,
  ports: [],
  warnings: reason === '' ? [] : [reason],
  children: [],
})

const compare = (a = '', b = ''): number => a.localeCompare(b, 'en', { numeric: true })
