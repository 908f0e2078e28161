import { CommandError } from '../../../lib/command-error.ts'
import { selectLogs } from '../../../operations/logs/select-logs.ts'
import { anyNodeOption, argument, defineCommand, jsonOption, option } from '../../command.ts'
import { runInNode } from '../../forward/run-in-node.ts'
import { type LogStyle, logStyleOptions } from '../../logs/log-style.ts'
import { createLogPrinter } from '../../logs/printer.ts'
import { type LogRangeOptions, logRangeOptions, toLogRange } from '../../options/log-range.ts'

type LogsCommandOptions = LogRangeOptions &
  LogStyle & { target?: string; node?: string; follow?: boolean; json?: boolean }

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
  run: async (options, context) => {
    const { node, target, follow = false } = options
    if (node !== undefined && target?.includes('/')) {
      throw new CommandError(
        'usage',
        `with --node ${node}, give only the name of a child, not ${target}`,
      )
    }
    const selection = await selectLogs(options, context)
    if ('via' in selection)
      return runInNode(context.argv, { ...selection.via, stdin: false }, context)
    const printer = createLogPrinter(context, options, selection.isOneChild)
    await selection.read({ ...toLogRange(options), follow }, printer)
    return context.signal.aborted ? 130 : 0
  },
})
