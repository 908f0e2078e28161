import type { Members } from '../../client/api-types.ts'
import { CliError } from '../cli-error.ts'
import { parseStatus, type ReportedNodeStatus } from '../node-status.ts'
import { hiddenServiceReason, type NodeReport } from '../status/node-report.ts'
import type { RemoteNode } from './far-node.ts'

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
