import type { Members } from '../../api/client/api-types.ts'
import { childContainerName } from '../../runtime/children/child-container.ts'
import { CliError } from '../cli-error.ts'
import type { NodeReport } from '../local/collect-report.ts'
import { hiddenServiceReason } from '../local/collect-report.ts'
import type { ReportedNodeStatus } from '../node-status.ts'
import { parseStatus } from '../node-status.ts'
import type { RemoteNode } from './remote-node.ts'

const SERF_DOWN = 'the agent of that node reports that serf does not answer'

/** The status of another node. Rejects with CliError. */
export const fetchRemoteStatus = async (far: RemoteNode): Promise<ReportedNodeStatus> => {
  const status = parseStatus(JSON.stringify(await far.json<object>('/node')))
  if (status) return status
  throw new CliError(
    'failed',
    'read the status of the other node: it runs another version of Serfnode',
  )
}

/** What `serfnode status` shows of another node. Rejects with CliError. */
export const fetchRemoteReport = async (far: RemoteNode): Promise<NodeReport> => {
  const status = await fetchRemoteStatus(far)
  const { stale, members } = await far.json<Members>('/members')
  const counts: Record<string, number> = { alive: 0, failed: 0, left: 0 }
  for (const { status: one } of members) counts[one] = (counts[one] ?? 0) + 1
  const hidden = hiddenServiceReason(status)
  return {
    ...status,
    ...(hidden !== undefined && { hidden }),
    members: counts,
    failed: members.flatMap((one) => (one.status === 'failed' ? one.name : [])),
    agent: { state: 'up' },
    serf: stale ? { state: 'silent', reason: SERF_DOWN } : { state: 'up' },
  }
}

const RELAY = '_relay'

/**
 * The name of a node's container, which its children and its relay have in their names. Undefined for a
 * node that has neither.
 */
export const inferNodeContainer = ({
  relay,
  children,
}: Pick<ReportedNodeStatus, 'relay' | 'children'>): string | undefined => {
  for (const { name, container } of children) {
    const before = childContainerName(name, '')
    if (container.startsWith(before)) return container.slice(before.length)
  }
  return relay?.endsWith(RELAY) ? relay.slice(0, -RELAY.length) : undefined
}
