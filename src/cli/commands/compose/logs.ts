import { connectClusterEngines } from '../../../connect/engine/cluster-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { untilAborted } from '../../../lib/time.ts'
import {
  listProjectContainers,
  noContainerError,
} from '../../../operations/containers/project-containers.ts'
import { followProjectLogs } from '../../../operations/logs/follow-project.ts'
import { resolveProject } from '../../../operations/project/find-project.ts'
import { printLogs } from '../../../runtime/logs/read-logs.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { exitCodeOfView } from '../../exit-code.ts'
import { createComposeLogPrinter } from '../../logs/compose-printer.ts'
import { type LogStyle, logStyleOptions } from '../../logs/log-style.ts'
import { indexOption } from '../../options/exec.ts'
import { type LogRangeOptions, logRangeOptions, toLogRange } from '../../options/log-range.ts'

type LogsOptions = LogRangeOptions &
  LogStyle & { services: string[]; follow?: boolean; index?: number }

/** Those without `attach: false`; all if that leaves none. */
const defaultServices = ({ services }: ComposeProject): string[] => {
  const names = Object.keys(services)
  const attached = names.filter((name) => services[name]?.attach !== false)
  return attached.length > 0 ? attached : names
}

export const composeLogs = defineComposeCommand<LogsOptions>({
  summary: 'print the logs of services',
  arguments: [argument('[services...]', 'default: all, except those with `attach: false`')],
  options: [
    option('-f, --follow', 'keep printing new lines, until all of the containers have ended'),
    indexOption(),
    ...logRangeOptions(),
    ...logStyleOptions(),
  ],
  examples: [
    ['serfnode compose logs -f web', 'follow all replicas of web, on all hosts'],
    ['serfnode compose logs --since 10m --index 2 web', 'the last ten minutes of one replica'],
  ],
  run: async (options, context) => {
    const { services: named, index } = options
    const { signal } = context
    if (index !== undefined && named.length !== 1)
      throw new CommandError('usage', '--index needs exactly one service')
    const { name, project } = await resolveProject(options, context, 'compose', { services: named })
    const services = named.length === 0 && project ? defaultServices(project) : named
    const selection = { project: name, services, index }
    const printer = createComposeLogPrinter(options, context)
    if (options.follow) {
      const logs = await followProjectLogs(selection, toLogRange(options), printer, context)
      await Promise.race([logs.idle, untilAborted(signal)])
      await logs.close()
      return signal.aborted ? 130 : 0
    }
    const cluster = await connectClusterEngines(context)
    const containers = await listProjectContainers(cluster, selection, context)
    if (index !== undefined && containers.length === 0) throw noContainerError(named[0]!, { index })
    const logs = containers.map((source) => ({ docker: source.docker, source }))
    await printLogs(logs, toLogRange(options), printer, signal)
    return signal.aborted ? 130 : exitCodeOfView(cluster)
  },
})
