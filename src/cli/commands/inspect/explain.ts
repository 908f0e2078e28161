import type { ReplicaView } from '../../../scheduler/placement-view.ts'
import { CliError } from '../../cli-error.ts'
import { argument, defineCommand, jsonOption } from '../../command.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { formatAge } from '../../output/format.ts'
import type { Machines } from '../../output/machines.ts'
import { printable } from '../../output/printable.ts'
import { toReplicaRow } from '../../output/replica-rows.ts'
import { currentProjectName, matchReplicas } from '../../services/replicas.ts'

type ExplainCommandOptions = { replica: string; json?: boolean }

const explainReplica = (replica: ReplicaView, machines: Machines, nowMs: number): string[] => {
  const { name, state, host, note } = toReplicaRow(replica, machines, nowMs)
  const where = host === undefined ? '' : ` on ${host}`
  const since = replica.since ? `, placed ${formatAge(nowMs - Date.parse(replica.since))} ago` : ''
  const details = [
    replica.why && `placement: ${replica.why}`,
    note,
    ...machines.hosts.map(({ id, name }) => replica.unfit[id] && `${name} ${replica.unfit[id]}`),
  ]
  return [
    `${name}: ${state}${where}${since}`,
    ...details.filter(Boolean).map((line) => `  ${line}`),
  ]
}

export const explain = defineCommand<ExplainCommandOptions>({
  summary: 'show why a replica runs where it does',
  arguments: [argument('<replica>', 'SERVICE.NUMBER, or a service for all of its replicas')],
  options: [jsonOption()],
  examples: [
    ['serfnode explain web.2', 'the rule that chose its host, and the hosts that cannot run it'],
  ],
  runsIn: 'anywhere',
  run: async ({ replica: name, json }, context) => {
    const host = await requireHost(context)
    const placement = await host.hosts()
    const replicas = matchReplicas(placement.replicas, name, await currentProjectName({}, context))
    if (replicas.length === 0) {
      throw new CliError('not-found', `there is no replica ${name}`, {
        hint: 'to list them: serfnode ps --services',
      })
    }
    if (json) context.out.line(JSON.stringify(replicas, null, 2))
    else {
      const machines = await host.machines(placement.hosts)
      const lines = replicas.flatMap((replica) => explainReplica(replica, machines, Date.now()))
      for (const line of lines) context.out.line(printable(line))
    }
    return 0
  },
})
