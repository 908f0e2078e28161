// Which logs the names stand for, and from where they are read.

import { withTimeout } from '../../connect/api/host-client.ts'
import { findHostNode, requireHost } from '../../connect/nodes/find-host.ts'
import { findGateway, findMembers } from '../../connect/nodes/gateway.ts'
import { isLocalNode } from '../../connect/nodes/local-node.ts'
import { findNodes, isOnEngine } from '../../connect/nodes/nodes.ts'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LogRange } from '../../runtime/logs/read-logs.ts'
import { listReplicas } from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import { type HostedLog, openPreviousLogs } from './previous-logs.ts'
import type { LogSelection, MemberLog } from './print-selection.ts'
import { openServiceLogs } from './service-logs.ts'
import { localLogEngine } from './sources.ts'

const OWN_NODE_TIMEOUT_MS = 10_000

/** Only a node can ask other members, so the command has to run in one. */
type LogDetour = { via: { node: string; allowsRemoteNode?: boolean } }

/** With `node`, `targets` are its children. With `since`, removed containers are selected too. */
export const selectLogs = async (
  { node, targets = [], since }: { node?: string; targets?: readonly string[]; since?: number },
  context: OperationContext,
): Promise<LogSelection | LogDetour> => {
  const names = [...new Set(targets)]
  if (node === undefined)
    return names.length > 0 ? selectByNames(names, since, context) : selectEngine(since, context)
  const children = names.length > 0 ? names : [undefined]
  const isLocal = context.inNode
    ? await isLocalNode(node, context)
    : isOnEngine(await findNodes(await context.docker(), [node]), node)
  const paths = children.map((child) => (child === undefined ? node : `${node}/${child}`))
  if (isLocal) return selectByNames(paths, undefined, context)
  if (!context.inNode) return { via: { node, allowsRemoteNode: true } }
  const members = children.map((child) => ({ id: node, name: node, child }))
  return { isOneChild: names.length === 1, members }
}

const selectEngine = async (
  since: number | undefined,
  context: OperationContext,
): Promise<LogSelection> => {
  const docker = await context.docker()
  const address = await context.engine.cluster?.address()
  if (address)
    warn(
      context.err,
      `these are only the logs of ${address.host}; for all hosts, name a project or services`,
    )
  return {
    isOneChild: false,
    local: localLogEngine(docker, [undefined]),
    members: [],
    ...(since !== undefined && { readPrevious: (range) => readOwnPrevious(range, context) }),
  }
}

/** A node that hangs must not keep its own log from being read. */
const readOwnPrevious = async (
  range: LogRange,
  context: OperationContext,
): Promise<HostedLog[]> => {
  if (!(await findHostNode(await context.docker()))) return []
  try {
    const node = await requireHost(context)
    const { self, hosts } = await withTimeout(node, OWN_NODE_TIMEOUT_MS).hosts()
    const host = hosts.find(({ id }) => id === self)?.name ?? ''
    return await openPreviousLogs([{ docker: node.docker, host }], context).query(range)
  } catch (error) {
    context.signal.throwIfAborted()
    warn(context.err, `replaced containers are left out: ${describeError(error)}`)
    return []
  }
}

/**
 * Each is a node of this engine, else a service with a container, else a role or a node of another
 * engine, else a service whose containers were removed.
 */
const selectByNames = async (
  targets: readonly string[],
  since: number | undefined,
  context: OperationContext,
): Promise<LogSelection | LogDetour> => {
  const docker = await context.docker()
  const local: string[] = []
  const members: MemberLog[] = []
  const names = targets.map((target) => target.split('/')[0])
  const replicas = listReplicas(docker)
  const open = async () => openServiceLogs(since, await replicas, context)
  // If a name may be a service, the hosts are asked while the nodes are identified.
  const openIfLikely = async () =>
    (await replicas).some(
      ({ project, service }) => names.includes(project) || names.includes(service),
    )
      ? open()
      : undefined
  let [ownNodes, services] = await Promise.all([findNodes(docker, names), openIfLikely()])
  for (const target of targets) {
    const [name = '', child] = target.split('/')
    if (isOnEngine(ownNodes, name)) {
      local.push(target)
      continue
    }
    services ??= await open()
    if (services.selectExisting(target)) continue
    const gateway = await findGateway(context)
    const found = gateway ? await findMembers(gateway, name, context) : []
    if (found.length === 0 && services.selectRemoved(target)) continue
    await services.assertNotWaiting(target)
    // The local engine explains an unknown name.
    if (!gateway || found.length === 0) local.push(target)
    else if (!context.inNode) return { via: { node: gateway.id } }
    members.push(...found.map(({ id, name }) => ({ id, name, child })))
  }
  const nodes = local.length > 0 ? localLogEngine(docker, local) : undefined
  // An unknown name fails here, before the others are followed.
  if (targets.length > 1) await nodes?.find()
  return {
    isOneChild: targets.length === 1 && members.length <= 1 && /\/./.test(targets[0] ?? ''),
    local: nodes,
    services: services?.selected(),
    members,
    readPrevious: services?.readPrevious,
  }
}
