import type { NodeClient } from '../../connect/api/node-client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { childContainerName } from '../../runtime/labels.ts'
import { parseStatus, type ReportedNodeStatus } from '../../views/node-status.ts'
import { countMembers, hiddenServiceReason, type NodeReport } from './collect-report.ts'

const SERF_DOWN_REASON = 'the agent of that node reports that serf does not answer'

/** The status of another node. Rejects with CommandError. */
export const fetchRemoteStatus = async (remote: NodeClient): Promise<ReportedNodeStatus> => {
  const status = parseStatus(JSON.stringify(await remote.get('/v1/node')))
  if (status) return status
  throw new CommandError(
    'failed',
    'read the status of the other node: it runs another version of Serfnode',
  )
}

/** What `serfnode status` shows of another node. Rejects with CommandError. */
export const fetchRemoteReport = async (remote: NodeClient): Promise<NodeReport> => {
  const status = await fetchRemoteStatus(remote)
  const { stale, members } = await remote.get('/v1/members')
  const hidden = hiddenServiceReason(status)
  return {
    ...status,
    ...(hidden !== undefined && { hidden }),
    ...countMembers(members),
    agent: { state: 'up' },
    serf: stale ? { state: 'silent', reason: SERF_DOWN_REASON } : { state: 'up' },
  }
}

const RELAY_SUFFIX = '_relay'

/**
 * Infers the name of a node's container from the names of its children or its relay. Undefined for
 * a node that has neither.
 */
export const inferNodeContainer = ({
  relay,
  children,
}: Pick<ReportedNodeStatus, 'relay' | 'children'>): string | undefined => {
  for (const { name, container } of children) {
    const prefix = childContainerName(name, '')
    if (container.startsWith(prefix)) return container.slice(prefix.length)
  }
  return relay?.endsWith(RELAY_SUFFIX) ? relay.slice(0, -RELAY_SUFFIX.length) : undefined
}
