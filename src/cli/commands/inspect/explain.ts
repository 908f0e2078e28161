import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { formatAdvice } from '../../../lib/steps.ts'
import { currentProjectName, matchReplicas } from '../../../operations/containers/replicas.ts'
import { formatAge } from '../../../spec/units.ts'
import type { ReplicaView } from '../../../views/placement-view.ts'
import type { AutoscalerView, JobView } from '../../../views/policy-views.ts'
import { formatUtc } from '../../../views/text/format.ts'
import type { Machines } from '../../../views/text/machines.ts'
import { jobName } from '../../../views/text/replica-labels.ts'
import { argument, defineCommand, jsonOption } from '../../command.ts'
import { describeNextRun } from '../../output/job-table.ts'
import { toReplicaRow } from '../../output/replica-rows.ts'

type ExplainCommandOptions = { replica: string; json?: boolean }

const explainReplica = (
  replica: ReplicaView,
  machines: Machines,
  nowMs: number,
  prefix: string,
): string[] => {
  const { name, state, host, note } = toReplicaRow(replica, machines, nowMs, prefix)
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

const explainAutoscaler = (autoscaler: AutoscalerView): string[] => {
  const { project, service, replicas, min, max, metric, target, hold, steps } = autoscaler
  const aim = metric === 'cpu' ? `${target}% CPU` : `${target} connections`
  return [
    `${project}/${service}: autoscaled to ${replicas}, between ${min} and ${max}, for ${aim} per replica`,
    ...steps.map(
      ({ time, from, to, reason }) => `  ${formatUtc(time)}  ${from} -> ${to}: ${reason}`,
    ),
    ...(hold ? [`  stands still: ${hold}`] : []),
  ]
}

const explainJob = (job: JobView, nowMs: number, prefix: string): string[] => [
  `${jobName(job)}: scheduled at ${job.schedule}; next run: ${describeNextRun(job, nowMs)}`,
  ...(job.obstacle ? [`  ${formatAdvice({ text: job.obstacle, steps: job.steps }, prefix)}`] : []),
]

export const explain = defineCommand<ExplainCommandOptions>({
  summary: 'show why a replica runs where it does, and why a service was autoscaled',
  arguments: [argument('<replica>', 'SERVICE.NUMBER, or a service for all of its replicas')],
  options: [jsonOption()],
  examples: [
    ['serfnode explain web.2', 'the rule that chose its host, and the hosts that cannot run it'],
  ],
  runsIn: 'anywhere',
  run: async ({ replica: name, json }, context) => {
    const host = await requireHost(context)
    const placement = await host.hosts()
    const project = await currentProjectName({}, context)
    const matches = matchReplicas(
      [...(placement.jobs ?? []), ...(placement.autoscalers ?? []), ...placement.replicas],
      name,
      project,
    )
    const replicas = matches.filter((each) => 'number' in each)
    if (matches.length === 0) {
      throw new CommandError('not-found', `there is no replica ${name}`, {
        hint: [{ text: 'to list them', command: 'serfnode ps --services' }],
      })
    }
    const withAutoscaler = (replica: ReplicaView) => ({
      ...replica,
      autoscaler: placement.autoscalers?.find(
        (each) => each.project === replica.project && each.service === replica.service,
      ),
    })
    if (json) context.out.print(JSON.stringify(replicas.map(withAutoscaler), null, 2))
    else {
      const machines = await host.machines(placement.hosts)
      const prefix = commandPrefix(context)
      const lines = matches.flatMap((each) => {
        if ('number' in each) return explainReplica(each, machines, Date.now(), prefix)
        return 'metric' in each ? explainAutoscaler(each) : explainJob(each, Date.now(), prefix)
      })
      for (const line of lines) context.out.line(line)
    }
    return 0
  },
})
