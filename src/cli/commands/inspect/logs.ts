import { createMemberClient } from '../../../connect/api/agent-client.ts'
import { findGateway, findMembers } from '../../../connect/nodes/gateway.ts'
import { isLocalNode } from '../../../connect/nodes/local-node.ts'
import { findNodes, isOnEngine } from '../../../connect/nodes/nodes.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { fetchMachines } from '../../../operations/inspect/fetch-machines.ts'
import { createLogFollower, type LogEngine } from '../../../operations/logs/follower.ts'
import { printLogs } from '../../../operations/logs/read-logs.ts'
import { printRemoteLogs } from '../../../operations/logs/remote-logs.ts'
import {
  findLogEngines,
  type LogSource,
  localLogEngines,
} from '../../../operations/logs/sources.ts'
import { displayName } from '../../../views/text/machines.ts'
import {
  anyNodeOption,
  argument,
  type CommandContext,
  defineCommand,
  jsonOption,
  option,
} from '../../command.ts'
import { runInNode } from '../../forward/run-in-node.ts'
import { type LogStyle, logStyleOptions } from '../../logs/log-style.ts'
import { createLogPrinter } from '../../logs/printer.ts'
import { type LogRangeOptions, logRangeOptions, toLogRange } from '../../options/log-range.ts'

type LogsCommandOptions = LogRangeOptions &
  LogStyle & { target?: string; node?: string; follow?: boolean; json?: boolean }

/** Prints the logs of a node on another engine. Resolves to undefined if the node is local. */
const printIfRemote = async (
  options: LogsCommandOptions,
  context: CommandContext,
): Promise<number | undefined> => {
  const { node, target } = options
  if (node === undefined) return undefined
  if (target?.includes('/')) {
    throw new CommandError(
      'usage',
      `with --node ${node}, give only the name of a child, not ${target}`,
    )
  }
  if (!context.inNode) {
    if (isOnEngine(await findNodes(await context.docker(), [node]), node)) return undefined
    return runInNode(context.argv, { node, stdin: false, allowsRemoteNode: true }, context)
  }
  if (await isLocalNode(node, context)) return undefined
  return printMemberLogs([{ id: node, name: node }], target, options, context)
}

/** In a node: prints the logs of these members, or of one child of each. */
const printMemberLogs = async (
  members: readonly { id: string; name: string }[],
  child: string | undefined,
  options: LogsCommandOptions,
  context: CommandContext,
): Promise<number> => {
  const { signal } = context
  const printer = createLogPrinter(context, options, child !== undefined && members.length === 1)
  const machines = await fetchMachines(context)
  const request = { child, ...toLogRange(options), follow: options.follow ?? false, signal }
  const print = async ({ id, name }: { id: string; name: string }): Promise<void> => {
    const remote = createMemberClient(context, id)
    const source = { node: name, machine: displayName(machines, name) }
    await printRemoteLogs(remote, { ...request, ...source }, printer)
  }
  await Promise.all(members.map(print))
  return signal.aborted ? 130 : 0
}

/** Prints the logs of a role, or of a node on another engine. Undefined if `target` is neither. */
const printIfMembers = async (
  target: string,
  options: LogsCommandOptions,
  context: CommandContext,
): Promise<number | undefined> => {
  const [name = '', child] = target.split('/')
  const gateway = await findGateway(context)
  const members = gateway ? await findMembers(gateway, name, context) : []
  if (!gateway || members.length === 0) return undefined
  return context.inNode
    ? printMemberLogs(members, child, options, context)
    : runInNode(context.argv, { node: gateway.id, stdin: false }, context)
}

const toTarget = ({ node, target }: LogsCommandOptions): string | undefined => {
  if (node === undefined) return target
  return target === undefined ? node : `${node}/${target}`
}

export const logs = defineCommand<LogsCommandOptions>({
  summary: 'print the logs of nodes, children and services',
  description:
    'Prints the logs of all nodes and services on this Docker engine, or those of one node, child, role or service, wherever in the cluster it runs.',
  arguments: [
    argument(
      '[target]',
      'a service, NODE, ROLE, NODE/CHILD or ROLE/CHILD; default: all. With --node: CHILD',
    ),
  ],
  options: [
    anyNodeOption(),
    option('-f, --follow', 'keep printing new lines, also of containers that start later'),
    ...logRangeOptions(),
    ...logStyleOptions(),
    jsonOption(),
  ],
  examples: [
    ['serfnode logs -f', 'watch everything on this engine'],
    ['serfnode logs web -f', 'all replicas of the service web, if no node is called web'],
    ['serfnode logs web --since 10m', 'what they logged in the last ten minutes'],
    ['serfnode logs web/nginx --tail 20', 'the last lines of one child'],
    ['serfnode logs --node db-1 mysql -f', 'a child of a node on any host of the cluster'],
  ],
  runsIn: 'anywhere',
  allowsRemoteNode: true,
  run: async (parsed, context) => {
    const code = await printIfRemote(parsed, context)
    if (code !== undefined) return code
    const target = toTarget(parsed)
    const options = { ...parsed, ...(target !== undefined && { target }) }
    const found = await findLogEngines(target, context)
    const ofMembers = found ? undefined : await printIfMembers(target ?? '', options, context)
    if (ofMembers !== undefined) return ofMembers
    const engines = found ?? localLogEngines(await context.docker(), target)
    const printer = createLogPrinter(context, options, /\/./.test(target ?? ''))
    const range = toLogRange(options)
    const { signal } = context
    if (options.follow) {
      const follow = async (engine: LogEngine<LogSource>): Promise<void> =>
        (await createLogFollower(range, printer).follow(engine, signal)).ended
      await Promise.all(engines.map(follow))
    } else {
      const logsByEngine = engines.map(async ({ docker, find }) =>
        (await find()).map((source) => ({ docker, source })),
      )
      await printLogs((await Promise.all(logsByEngine)).flat(), range, printer, signal)
    }
    return signal.aborted ? 130 : 0
  },
})
