import { execFile } from 'node:child_process'
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { parseMember } from '../../cluster/catalog/member.ts'
import { openSerf } from '../../connect/open-serf.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { parseStatus, type ReportedNodeStatus } from '../../views/node-status.ts'
import { formatList } from '../../views/text/format.ts'
import type { OperationContext } from '../context.ts'

/** The agent touches status.json every 10 s. */
const SILENT_AFTER_MS = 30_000

/** The state of a node's agent or Serf process. */
export type ProcessReport = {
  /** `silent`: it is running but does not answer. */
  state: 'up' | 'down' | 'silent' | 'unknown'
  /** When it entered this state; ISO 8601. */
  since?: string
  reason?: string
}

/** One node as `status --json` prints it. */
export type NodeReport = ReportedNodeStatus & {
  container?: string
  /** Why the service is hidden from others. */
  hidden?: string
  /** Member counts by Serf's status; absent if Serf does not answer. */
  members?: Record<string, number>
  /** The names of the failed members. */
  failed?: string[]
  agent: ProcessReport
  serf: ProcessReport
}

type ReportContext = Pick<OperationContext, 'runDir' | 'env' | 'signal'>

/** Reports on the local node, even if parts of it are down. Rejects with CommandError `failed`. */
export const collectNodeReport = async (context: ReportContext): Promise<NodeReport> => {
  const path = join(context.runDir, 'status.json')
  const status = parseStatus(await readFileIfExists(path))
  if (!status) {
    throw new CommandError('failed', 'read the status of this node: it has not written one yet', {
      hint: [{ text: 'it may still be starting; see', command: 'serfnode logs' }],
    })
  }
  const statusFile = await stat(path)
  const container = JSON.parse((await readFileIfExists(join(context.runDir, 'own.json'))) ?? '{}')
  const [agent, serf, cluster] = await Promise.all([
    reportProcess('agent'),
    reportProcess('serf'),
    querySerf(context),
  ])
  const silent = Date.now() - statusFile.mtimeMs > SILENT_AFTER_MS
  const hidden = hiddenServiceReason(status)
  return {
    ...status,
    ...(typeof container.Name === 'string' && { container: container.Name.replace(/^\//, '') }),
    ...(hidden !== undefined && { hidden }),
    ...('reason' in cluster ? {} : cluster),
    agent:
      agent.state === 'up' && silent
        ? { state: 'silent', since: statusFile.mtime.toISOString() }
        : agent,
    serf:
      'reason' in cluster
        ? { ...(serf.state === 'up' ? { state: 'silent' } : serf), reason: cluster.reason }
        : serf,
  }
}

/** Why other nodes do not see the node's service; undefined if they do. */
export const hiddenServiceReason = (status: ReportedNodeStatus): string | undefined => {
  const { phase, service_ip, children } = status
  if (service_ip !== undefined) return undefined
  if (phase === 'stopping') return 'the node stops'
  if (phase === 'drained') return 'the node is drained; to use it again: serfnode undrain'
  const down = children.filter(({ state }) => state !== 'running' && state !== 'done')
  if (down.length > 0) return `not running: ${formatNames(down)}`
  const unhealthy = children.filter(
    ({ health }) => health !== undefined && health.status !== 'healthy',
  )
  if (unhealthy.length > 0) return `not healthy: ${formatNames(unhealthy)}`
  return phase === 'up' ? 'it has just come up' : `the node is ${phase}`
}

const formatNames = (children: readonly { name: string }[]): string =>
  formatList(
    children.map(({ name }) => name),
    3,
  )

type CountedMember = { name: string; status: string; tags?: Readonly<Record<string, string>> }

/** Each start of a node makes a new member, and the earlier ones stay in Serf's list. */
const withoutEarlierStarts = (all: readonly CountedMember[]): CountedMember[] => {
  const startOf = ({ tags }: CountedMember): number => Number(tags?.['timestamp']) || 0
  const alive = all.filter(({ status }) => status === 'alive')
  const latest = new Map(
    all.toSorted((a, b) => startOf(a) - startOf(b)).map((member) => [member.name, member]),
  )
  for (const { name } of alive) latest.delete(name)
  return [...alive, ...latest.values()]
}

export const countMembers = (
  all: readonly CountedMember[],
): Required<Pick<NodeReport, 'members' | 'failed'>> => {
  const memberList = withoutEarlierStarts(all)
  const members: Record<string, number> = { alive: 0, failed: 0, left: 0 }
  for (const { status } of memberList) members[status] = (members[status] ?? 0) + 1
  return {
    members,
    failed: memberList.flatMap(({ name, status }) => (status === 'failed' ? name : [])),
  }
}

const querySerf = async (
  context: ReportContext,
): Promise<ReturnType<typeof countMembers> | { reason: string }> => {
  try {
    using serf = await openSerf(context)
    return countMembers((await serf.members()).map((listed) => parseMember(listed).member))
  } catch (error) {
    return { reason: describeError(error) }
  }
}

/** The process as its s6 supervisor sees it. Without a supervisor, it is assumed to be up. */
const reportProcess = async (name: string): Promise<ProcessReport> => {
  try {
    const argv = ['-o', 'up,updownfor', `/run/service/${name}`]
    const { stdout } = await promisify(execFile)('s6-svstat', argv, { timeout: 2_000 })
    const [up, seconds] = stdout.trim().split(' ')
    const since = new Date(Date.now() - Number(seconds) * 1000).toISOString()
    return { state: up === 'true' ? 'up' : 'down', since }
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
      ? { state: 'up' }
      : { state: 'unknown', reason: describeError(error) }
  }
}
