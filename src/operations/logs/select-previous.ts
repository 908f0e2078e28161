// Which replaced and failed containers the names of `logs --previous` stand for.
import { findHost } from '../../connect/nodes/find-host.ts'
import { connectEnginesFromAnyMember } from '../../connect/nodes/gateway.ts'
import { CommandError } from '../../lib/command-error.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import type { LogRange } from '../../runtime/logs/read-logs.ts'
import { currentProjectName, matchReplicas } from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import { type HostedLog, openPreviousLogs } from './previous-logs.ts'

type NamedReplica = { project: string; service: string; number?: number }

/** Without `targets`, those of all services. Throws CommandError `not-found` for an unknown name. */
export const selectPreviousLogs = async (
  targets: readonly string[],
  range: LogRange,
  context: OperationContext,
): Promise<HostedLog[]> => {
  const { engines } = await connectEnginesFromAnyMember(context, { needsIdleHosts: true })
  const reader = openPreviousLogs(engines, context)
  if (targets.length === 0) return reader.query(range)
  const [listed, deployed, project] = await Promise.all([
    reader.query({ tail: 0 }),
    listDeployed(context),
    currentProjectName({}, context),
  ])
  // A service without such logs must not be taken for its namesake in another project.
  const known: NamedReplica[] = [...listed, ...deployed]
  const matched = new Set(targets.flatMap((target) => requireKnown(known, target, project)))
  return reader.read(
    listed.filter((log) => matched.has(log)),
    range,
  )
}

const listDeployed = async (context: OperationContext): Promise<NamedReplica[]> => {
  const host = await findHost(context)
  if (!host) return []
  const [services, { replicas }] = await Promise.all([host.services(), host.hosts()])
  return [...services.map(({ project, name }) => ({ project, service: name })), ...replicas]
}

const requireKnown = (
  known: readonly NamedReplica[],
  target: string,
  project: string | undefined,
): NamedReplica[] => {
  const matched = matchReplicas(known, target, project)
  if (matched.length > 0) return matched
  const names = [...new Set(known.map((each) => toServiceKey(each.project, each.service)))]
  throw new CommandError('not-found', `no reachable host has a service ${target}, or logs of one`, {
    hint: `known services: ${names.sort().join(', ') || 'none'}`,
  })
}
