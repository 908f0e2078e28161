import { CommandError } from '../../../lib/command-error.ts'
import {
  type EventPeriod,
  followProjectEvents,
} from '../../../operations/monitor/project-events.ts'
import { resolveProject } from '../../../operations/project/find-project.ts'
import { argument, jsonOption } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { formatEventJson, formatEventText } from '../../compose/event-line.ts'
import { exitCodeOfView } from '../../exit-code.ts'
import { timeOption } from '../../options/log-range.ts'

export const composeEvents = defineComposeCommand<
  EventPeriod & { services: string[]; json?: boolean }
>({
  summary: "follow the events of the project's containers on all hosts",
  description: "These are Docker's events. For what the cluster does, use: serfnode events",
  arguments: [argument('[services...]', 'default: all')],
  options: [
    jsonOption(),
    timeOption('--since <time>', 'also past events since then: 10m, or 2030-01-31T12:00Z'),
    timeOption('--until <time>', 'end at this time'),
  ],
  examples: [
    ['serfnode compose events --json web', 'follow all replicas of web'],
    ['serfnode compose events --since 10m --until 0s', 'the last ten minutes'],
  ],
  run: async ({ services, json, ...options }, context) => {
    if (options.until !== undefined && options.until < (options.since ?? 0))
      throw new CommandError('usage', '--since must not be after --until')
    const { name } = await resolveProject(options, context, 'compose events', { services })
    const format = json ? formatEventJson : formatEventText
    const view = await followProjectEvents(
      { project: name, services },
      options,
      (event) => context.out.print(format(event)),
      context,
    )
    return context.signal.aborted ? 130 : exitCodeOfView(view)
  },
})
