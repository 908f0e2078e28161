import { CommandError } from '../../../lib/command-error.ts'
import { printSelection } from '../../../operations/logs/print-selection.ts'
import { selectLogs } from '../../../operations/logs/select-logs.ts'
import { selectPreviousLogs } from '../../../operations/logs/select-previous.ts'
import { anyNodeOption, argument, defineCommand, jsonOption, option } from '../../command.ts'
import { runInNode } from '../../forward/run-in-node.ts'
import { type LogStyle, logStyleOptions } from '../../logs/log-style.ts'
import { printPreviousLogs } from '../../logs/print-previous.ts'
import { createLogPrinter } from '../../logs/printer.ts'
import { type LogRangeOptions, logRangeOptions, toLogRange } from '../../options/log-range.ts'

type LogsCommandOptions = LogRangeOptions &
  LogStyle & {
    targets: string[]
    previous?: boolean
    access?: boolean
    node?: string
    follow?: boolean
    json?: boolean
  }

export const logs = defineCommand<LogsCommandOptions>({
  summary: 'print the logs of nodes, children and services',
  description:
    'Prints the logs of all nodes and services on this Docker engine, or those of the named nodes, children, roles and services, wherever in the cluster they run. Each host keeps the last 2,000 lines of the service containers that it removes: --previous shows them, and --since includes them.',
  arguments: [
    argument(
      '[targets...]',
      'each a service, NODE, ROLE, NODE/CHILD or ROLE/CHILD; default: all. With --node: CHILD. With --access: the name of a site',
    ),
  ],
  options: [
    anyNodeOption(),
    option('-f, --follow', 'keep printing new lines, also of containers that start later'),
    option('--previous', 'the replaced and failed containers of services, from all hosts'),
    option(
      '--access',
      'the requests to routes with access_log, from all hosts; --tail counts requests',
    ),
    ...logRangeOptions(),
    ...logStyleOptions(),
    jsonOption(),
  ],
  examples: [
    ['serfnode logs -f', 'watch everything on this engine'],
    ['serfnode logs web -f', 'all replicas of the service web, if no node is called web'],
    ['serfnode logs web --since 10m', 'what they logged in the last ten minutes'],
    ['serfnode logs web worker -f', 'several services'],
    ['serfnode logs --previous web --tail 50', 'how its earlier containers have ended'],
    ['serfnode logs --access shop.example.com -f', 'the visits of one site'],
    ['serfnode logs web/nginx --tail 20', 'the last lines of one child'],
    ['serfnode logs --node db-1 mysql -f', 'a child of a node on any host of the cluster'],
  ],
  runsIn: 'anywhere',
  allowsRemoteNode: true,
  run: async (options, context) => {
    const { node, targets, follow = false } = options
    if (options.access) {
      if (options.previous || node !== undefined)
        throw new CommandError(
          'usage',
          `--access does not go with ${options.previous ? '--previous' : '--node'}`,
        )
      const { printAccessLog } = await import('../../logs/print-access-log.ts')
      const request = {
        ...toLogRange(options),
        names: targets,
        follow,
        json: options.json ?? false,
      }
      await printAccessLog(request, context)
      return context.signal.aborted ? 130 : 0
    }
    if (options.previous) {
      if (follow || node !== undefined) {
        throw new CommandError(
          'usage',
          `--previous does not go with ${follow ? '--follow' : '--node'}`,
          {
            hint: follow
              ? 'for earlier and new lines, use: --since 1h --follow'
              : 'name services instead; all hosts are asked',
          },
        )
      }
      printPreviousLogs(
        await selectPreviousLogs(targets, toLogRange(options), context),
        options,
        context,
      )
      return 0
    }
    const target = targets.find((name) => name.includes('/'))
    if (node !== undefined && target !== undefined) {
      throw new CommandError(
        'usage',
        `with --node ${node}, give only the name of a child, not ${target}`,
      )
    }
    const selection = await selectLogs(options, context)
    if ('via' in selection)
      return runInNode(context.argv, { ...selection.via, stdin: false }, context)
    const printer = createLogPrinter(context, options, selection.isOneChild)
    await printSelection(selection, { ...toLogRange(options), follow }, printer, context)
    return context.signal.aborted ? 130 : 0
  },
})
