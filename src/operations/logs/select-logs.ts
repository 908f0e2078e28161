// Which logs a name stands for, and from where they are read.
import { createMemberClient } from '../../connect/api/agent-client.ts'
import { findGateway, findMembers } from '../../connect/nodes/gateway.ts'
import { isLocalNode } from '../../connect/nodes/local-node.ts'
import { findNodes, isOnEngine } from '../../connect/nodes/nodes.ts'
import { displayName } from '../../views/text/machines.ts'
import type { OperationContext } from '../context.ts'
import { fetchMachines } from '../inspect/fetch-machines.ts'
import { createLogFollower, type LogEngine } from './follower.ts'
import { type LogRange, type LogSink, printLogs } from './read-logs.ts'
import { printRemoteLogs } from './remote-logs.ts'
import { findLogEngines, type LogSource, localLogEngines } from './sources.ts'

type LoggingMember = { id: string; name: string }

type LogSelection = {
  /** A single child was named, so its lines need no prefix. */
  isOneChild: boolean
  read(range: LogRange & { follow: boolean }, sink: LogSink<LogSource>): Promise<void>
}

/** Only a node can ask other members, so the command has to run in one. */
type LogDetour = { via: { node: string; allowsRemoteNode?: boolean } }

/** With `node`, `target` is one of its children. */
export const selectLogs = async (
  { node, target }: { node?: string; target?: string },
  context: OperationContext,
): Promise<LogSelection | LogDetour> => {
  if (node === undefined) return selectByName(target, context)
  const isLocal = context.inNode
    ? await isLocalNode(node, context)
    : isOnEngine(await findNodes(await context.docker(), [node]), node)
  if (isLocal) return selectByName(target === undefined ? node : `${node}/${target}`, context)
  return context.inNode
    ? fromMembers([{ id: node, name: node }], target, context)
    : { via: { node, allowsRemoteNode: true } }
}

/** A node of this engine, else a service, else a role or a node of another engine. */
const selectByName = async (
  target: string | undefined,
  context: OperationContext,
): Promise<LogSelection | LogDetour> => {
  const engines = await findLogEngines(target, context)
  if (engines) return fromEngines(engines, target, context)
  const [name = '', child] = target?.split('/') ?? []
  const gateway = await findGateway(context)
  const members = gateway ? await findMembers(gateway, name, context) : []
  if (!gateway || members.length === 0)
    return fromEngines(localLogEngines(await context.docker(), target), target, context)
  return context.inNode ? fromMembers(members, child, context) : { via: { node: gateway.id } }
}

const fromEngines = (
  engines: readonly LogEngine<LogSource>[],
  target: string | undefined,
  { signal }: OperationContext,
): LogSelection => ({
  isOneChild: /\/./.test(target ?? ''),
  read: async ({ follow, ...range }, sink) => {
    if (follow) {
      const followEngine = async (engine: LogEngine<LogSource>): Promise<void> =>
        (await createLogFollower(range, sink).follow(engine, signal)).ended
      await Promise.all(engines.map(followEngine))
      return
    }
    const logsByEngine = engines.map(async ({ docker, find }) =>
      (await find()).map((source) => ({ docker, source })),
    )
    await printLogs((await Promise.all(logsByEngine)).flat(), range, sink, signal)
  },
})

const fromMembers = (
  members: readonly LoggingMember[],
  child: string | undefined,
  context: OperationContext,
): LogSelection => ({
  isOneChild: child !== undefined && members.length === 1,
  read: async (range, sink) => {
    const machines = await fetchMachines(context)
    const request = { child, ...range, signal: context.signal }
    const readMember = ({ id, name }: LoggingMember): Promise<void> => {
      const source = { node: name, machine: displayName(machines, name) }
      return printRemoteLogs(createMemberClient(context, id), { ...request, ...source }, sink)
    }
    await Promise.all(members.map(readMember))
  },
})
