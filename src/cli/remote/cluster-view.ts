import type { Members } from '../../api/client/api-types.ts'
import { describeError } from '../../lib/errors.ts'
import type { CommandContext } from '../command.ts'
import { formatPorts } from '../commands/inspect/members.ts'
import type { EngineNodeView } from '../engine/node-views.ts'
import type { ReportedNodeStatus } from '../node-status.ts'
import { openRemoteNode } from './remote-node.ts'
import { fetchRemoteStatus, inferNodeContainer } from './remote-status.ts'

/** How long a node may take to answer. */
const NODE_MS = 5_000
/** An agent hands on 64 requests at a time, and others ask it too. */
const AT_ONCE = 32

/** A node as `ps --cluster --json` prints it: as `ps` does, with what its agent knows. */
export type ClusterNodeView = Omit<EngineNodeView, 'container' | 'image'> & {
  /** The address of its host; absent when all nodes are on one Docker engine. */
  host?: string
  container?: string
  /** Of Serfnode. */
  version?: string
}

type Member = Members['members'][number]
type InNode = Pick<CommandContext, 'runDir' | 'signal'>

/**
 * All nodes of the cluster, each asked by the agent of the one we are in. One that does not answer is
 * there too, with the reason. Rejects with CliError when our own agent does not answer.
 */
export const listClusterNodes = async (context: InNode): Promise<ClusterNodeView[]> => {
  const all = await fetchMemberStatuses(context)
  const isOnHosts = all.some(({ answer }) => 'status' in answer && answer.status.reach === 'hosts')
  const shown = all.map(({ member, answer }) =>
    'status' in answer ? answering(answer.status) : silent(member, answer.reason, isOnHosts),
  )
  return shown.sort((a, b) => compare(a.host, b.host) || compare(a.node, b.node))
}

type Answer = { status: ReportedNodeStatus } | { reason: string }

/** What each member that has not left says of itself. */
export const fetchMemberStatuses = async (
  context: InNode,
): Promise<{ member: Member; answer: Answer }[]> => {
  const members = await membersHere(context)
  const found: { member: Member; answer: Answer }[] = []
  const rest = members.values()
  const askNext = async (): Promise<void> => {
    for (const member of rest) found.push({ member, answer: await ask(member, context) })
  }
  await Promise.all(Array.from({ length: AT_ONCE }, askNext))
  return found
}

/** A node that failed and is back under its name is one node. */
const membersHere = async (context: InNode): Promise<Member[]> => {
  const here = openRemoteNode(undefined, context)
  try {
    const { members } = await here.json<Members>('/members')
    const back = new Set(members.flatMap(({ name, status }) => (status === 'alive' ? name : [])))
    return members.filter(
      ({ name, status }) => status !== 'left' && (status === 'alive' || !back.has(name)),
    )
  } finally {
    here.close()
  }
}

const ask = async ({ id, status }: Member, context: InNode): Promise<Answer> => {
  if (status !== 'alive') return { reason: '' }
  const late = AbortSignal.timeout(NODE_MS)
  const far = openRemoteNode(id, { ...context, signal: AbortSignal.any([context.signal, late]) })
  try {
    return { status: await fetchRemoteStatus(far) }
  } catch (error) {
    context.signal.throwIfAborted()
    if (late.aborted) return { reason: `no answer within ${NODE_MS / 1000} s` }
    return { reason: describeError(error).replace(/^ask node \S+: /, '') }
  } finally {
    far.close()
  }
}

const answering = (status: ReportedNodeStatus): ClusterNodeView => {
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
    children: children.map(({ since: _, ...child }) => child),
  }
}

const silent = (
  { id, name, role, status, addr }: Member,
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
