import type { ApiBody } from '../../../api/schema/components.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { formatStep, listStepLines } from '../../../lib/steps.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import type { Screen } from '../../../lib/terminal/screen.ts'
import { formatAge } from '../../../spec/units.ts'
import { describeUnsentAlert } from '../../../views/text/unsent-alert.ts'
import { defineCommand, jsonOption } from '../../command.ts'
import { formatProblemLine } from '../../output/problems.ts'

type AlertsView = ApiBody<'Alerts'>

const SET_UP = {
  text: 'add x-serfnode.alerts to a Compose file, as docs/operate/alerts.md shows, and run',
  command: 'serfnode up',
}

const describeAlert = (
  alert: AlertsView['alerts'][number],
  receivers: AlertsView['receivers'],
  out: Screen,
  prefix: string,
): string[] => {
  const { state, title, detail, symptoms, sent } = alert
  if (state === 'resolving') return [printable(`resolving: ${title}`)]
  const details = [
    detail,
    ...symptoms.map((each) => [each.summary, each.detail].filter(Boolean).join(': ')),
    ...listStepLines(alert, prefix),
    sent
      ? `sent ${formatAge(Date.now() - Date.parse(sent))} ago`
      : describeUnsentAlert(alert, receivers),
  ]
  return [
    formatProblemLine(alert, out),
    ...details.flatMap((line) => (line ? `  ${printable(line)}` : [])),
  ]
}

const receiverName = ({ name, projects }: AlertsView['receivers'][number]): string =>
  `${name} (${projects.join(', ')})`

export const alertsLs = defineCommand<{ json?: boolean }>({
  summary: 'list what is wrong in the cluster, and who is told',
  description:
    'Each alert is a cause with its symptoms. "resolving" means that the problem is gone, and the all-clear waits to see whether it returns. See docs/operate/alerts.md.',
  arguments: [],
  options: [jsonOption()],
  examples: [['serfnode alerts ls', 'the same as: serfnode alerts']],
  runsIn: 'anywhere',
  run: async ({ json }, context) => {
    const { out, err } = context
    const { alerts, receivers } = await (await requireHost(context)).get('/v1/alerts')
    if (json) {
      out.print(JSON.stringify({ alerts, receivers }, null, 2))
      return 0
    }
    const prefix = commandPrefix(context)
    for (const line of alerts.flatMap((alert) => describeAlert(alert, receivers, out, prefix)))
      out.print(line)
    if (alerts.length === 0) out.line('no alert is open')
    if (receivers.length === 0) err.line(`alerts are sent nowhere; ${formatStep(SET_UP, prefix)}`)
    for (const receiver of receivers) {
      const failure = receiver.error ? `; the last attempt failed, ${receiver.error}` : ''
      out.line(`receiver: ${receiverName(receiver)}${failure}`)
    }
    return 0
  },
})

export const alertsTest = defineCommand<{ json?: boolean }>({
  summary: 'send a test message to each receiver of alerts',
  description:
    "This host's node sends it, and a heartbeat too. Exits with 1 if a receiver does not accept it.",
  arguments: [],
  options: [jsonOption()],
  examples: [['serfnode alerts test', 'check the URLs after serfnode up']],
  runsIn: 'anywhere',
  run: async ({ json }, context) => {
    const { receivers } = await (await requireHost(context)).post('/v1/alerts/test')
    if (receivers.length === 0)
      throw new CommandError('not-found', 'no project has a receiver of alerts', {
        hint: [SET_UP],
      })
    if (json) context.out.print(JSON.stringify(receivers, null, 2))
    else
      for (const each of receivers)
        context.out.line(`${receiverName(each)}: ${each.error ?? 'sent'}`)
    return receivers.some(({ error }) => error) ? 1 : 0
  },
})
