import { CliError } from '../../cli-error.ts'
import { argument, defineCommand, jsonOption } from '../../command.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { formatAge } from '../../input/duration.ts'
import { printable } from '../../output/printable.ts'
import {
  replicaHostName,
  replicaName,
  replicaReason,
  replicaState,
} from '../../output/replica-table.ts'
import { currentProjectName, matchReplicas } from '../../services/replicas.ts'

type Options = { replica: string; json?: boolean }

export const explain = defineCommand<Options>({
  summary: 'show why a replica runs where it does',
  arguments: [argument('<replica>', 'SERVICE.NUMBER, or a service for all of its replicas')],
  options: [jsonOption()],
  examples: [
    ['serfnode explain web.2', 'the rule that chose its host, and hosts that cannot have it'],
  ],
  place: 'anywhere',
  run: async ({ replica, json }, context) => {
    const shown = await (await requireHost(context)).hosts()
    const found = matchReplicas(shown.replicas, replica, await currentProjectName({}, context))
    if (found.length === 0) {
      throw new CliError('not-found', `there is no replica ${replica}`, {
        hint: 'to list them: serfnode ps --services',
      })
    }
    if (json) context.out.line(JSON.stringify(found, null, 2))
    for (const one of json ? [] : found) {
      const since = one.since ? `, placed ${formatAge(Date.now() - Date.parse(one.since))} ago` : ''
      const lines = [
        one.why && `why there: ${one.why}`,
        replicaReason(one),
        ...shown.hosts.map(({ id, name }) => one.unfit[id] && `${name} ${one.unfit[id]}`),
      ]
      const where = one.host ? ` on ${replicaHostName(shown, one)}` : ''
      context.out.line(printable(`${replicaName(one)}: ${replicaState(one)}${where}${since}`))
      for (const line of lines) if (line) context.out.line(`  ${printable(line)}`)
    }
    return 0
  },
})
