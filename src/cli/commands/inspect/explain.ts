import { CliError } from '../../cli-error.ts'
import { argument, defineCommand, jsonOption } from '../../command.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { formatAge } from '../../output/format.ts'
import { printable } from '../../output/printable.ts'
import {
  replicaHostName,
  replicaName,
  replicaReason,
  replicaState,
} from '../../output/replica-table.ts'
import { currentProjectName, matchReplicas } from '../../services/replicas.ts'

type ExplainCommandOptions = { replica: string; json?: boolean }

export const explain = defineCommand<ExplainCommandOptions>({
  summary: 'show why a replica runs where it does',
  arguments: [argument('<replica>', 'SERVICE.NUMBER, or a service for all of its replicas')],
  options: [jsonOption()],
  examples: [
    ['serfnode explain web.2', 'the rule that chose its host, and the hosts that cannot run it'],
  ],
  runsIn: 'anywhere',
  run: async ({ replica: name, json }, context) => {
    const placement = await (await requireHost(context)).hosts()
    const replicas = matchReplicas(placement.replicas, name, await currentProjectName({}, context))
    if (replicas.length === 0) {
      throw new CliError('not-found', `there is no replica ${name}`, {
        hint: 'to list them: serfnode ps --services',
      })
    }
    if (json) context.out.line(JSON.stringify(replicas, null, 2))
    for (const replica of json ? [] : replicas) {
      const since = replica.since
        ? `, placed ${formatAge(Date.now() - Date.parse(replica.since))} ago`
        : ''
      const lines = [
        replica.why && `placement: ${replica.why}`,
        replicaReason(replica),
        ...placement.hosts.map(
          ({ id, name }) => replica.unfit[id] && `${name} ${replica.unfit[id]}`,
        ),
      ]
      const where = replica.host ? ` on ${replicaHostName(placement, replica)}` : ''
      context.out.line(
        printable(`${replicaName(replica)}: ${replicaState(replica)}${where}${since}`),
      )
      for (const line of lines) if (line) context.out.line(`  ${printable(line)}`)
    }
    return 0
  },
})
