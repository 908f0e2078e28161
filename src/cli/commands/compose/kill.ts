import { InvalidArgumentError } from 'commander'
import { assertNoProblems } from '../../../operations/lifecycle/replica-control.ts'
import { isAtRest } from '../../../operations/lifecycle/replica-target.ts'
import { reportAs } from '../../../operations/lifecycle/report-container.ts'
import { selectComposeTargets } from '../../../operations/lifecycle/select-targets.ts'
import { killReplicas, signalNumber } from '../../../operations/lifecycle/stop-replicas.ts'
import { isSettingOn } from '../../../spec/compose/load/project-variables.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { exitCodeOfView } from '../../exit-code.ts'

type KillCommandOptions = { services: string[]; signal: string; removeOrphans?: boolean }

const REALTIME_SIGNAL = /^(SIG)?RTM(IN|AX)([+-]\d+)?$/i

const parseSignal = (text: string): string => {
  if (signalNumber(text) || REALTIME_SIGNAL.test(text)) return text
  throw new InvalidArgumentError('Expected a signal such as SIGTERM, HUP or 9.')
}

export const composeKill = defineComposeCommand<KillCommandOptions>({
  summary: 'send a signal to the containers of services',
  description:
    'If SIGKILL, SIGTERM, SIGINT or SIGQUIT ends a replica, it stays stopped until start or up. After any other signal, its restart policy applies.',
  arguments: [argument('[services...]', 'default: all')],
  options: [
    option('-s, --signal <signal>', 'the signal to send').default('SIGKILL').argParser(parseSignal),
    option('--remove-orphans', 'also the services that are no longer in the file'),
  ],
  examples: [['serfnode compose kill -s HUP proxy', 'make proxy read its configuration again']],
  run: async ({ services, signal, removeOrphans, ...options }, context) => {
    const { control, targets } = await selectComposeTargets(
      'kill',
      {
        services,
        withOneOffs: true,
        withOrphans: ({ source }) =>
          removeOrphans ?? isSettingOn(source.variables, 'COMPOSE_REMOVE_ORPHANS'),
      },
      options,
      context,
    )
    const active = targets.filter((target) => !isAtRest(target))
    if (active.length === 0) context.err.line('No container to kill')
    assertNoProblems(
      await killReplicas(control, active, { signal, onDone: reportAs('kill', context) }),
    )
    return exitCodeOfView(control)
  },
})
