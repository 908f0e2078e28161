import type { HostClient } from '../../../connect/api/host-client.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { awaitRun, findJobs, SETUP_HINT } from '../../../operations/project/scheduled-jobs.ts'
import type { JobRunView } from '../../../views/policy-views.ts'
import { formatUtc } from '../../../views/text/format.ts'
import { jobName, runState } from '../../../views/text/replica-labels.ts'
import { argument, type CommandContext, defineCommand, jsonOption, option } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'
import {
  formatRunDuration,
  listRunRemarks,
  renderJobs,
  renderRuns,
} from '../../output/job-table.ts'

const RUNS_IN_OVERVIEW = 3
const describeRun = (run: JobRunView): string => {
  const { host, duration_ms, exit_code } = run
  const duration = duration_ms === undefined ? '' : ` after ${formatRunDuration(run)}`
  const exit = exit_code === undefined ? [] : [`exit code ${exit_code}`]
  return [`${runState(run)} on ${host}${duration}`, ...exit, ...listRunRemarks(run)].join('; ')
}

export const jobsLs = defineCommand<ProjectOptions & { job?: string; json?: boolean }>({
  summary: 'list the scheduled jobs, with their next run and their last ones',
  description:
    'With a job: its last ten runs, each with the last 20 lines of its output. Times are in UTC. See docs/deploy/jobs.md.',
  arguments: [argument('[job]', 'SERVICE or PROJECT/SERVICE')],
  options: [...projectOptions(), jsonOption()],
  examples: [
    ['serfnode jobs ls', 'the same as: serfnode jobs'],
    ['serfnode jobs ls backup', 'what its last runs have printed'],
  ],
  runsIn: 'anywhere',
  run: async ({ job: name, json, ...options }, context) => {
    const { out, err } = context
    const { jobs } = await findJobs(name, options, context)
    if (json) out.print(JSON.stringify(jobs, null, 2))
    else if (jobs.length === 0) err.line(`there are no scheduled jobs; ${SETUP_HINT}`)
    else {
      out.write(renderJobs(jobs, out, Date.now(), commandPrefix(context)))
      const limit = name === undefined ? RUNS_IN_OVERVIEW : undefined
      const runs = jobs.flatMap((job) =>
        job.runs.slice(0, limit).map((run) => ({ ...run, job: jobName(job) })),
      )
      if (name === undefined && runs.length > 0) out.write(`\n${renderRuns(runs, out)}`)
      for (const run of name === undefined ? [] : runs) {
        out.print(`\n${printable(`${formatUtc(run.started)}  ${run.job} ${describeRun(run)}`)}`)
        for (const line of run.output ?? []) out.line(`  ${line}`)
      }
    }
    return 0
  },
})

export const jobsRun = defineCommand<ProjectOptions & { job: string; detach?: boolean }>({
  summary: 'run a scheduled job now',
  description:
    'If a run is in progress, the new one starts after it. A run that keeps failing gets no further retry. Waits for the job, prints the last 20 lines of its output, and exits with its exit code. The run goes on if you close the command, and the schedule stays as it is.',
  arguments: [argument('<job>', 'SERVICE or PROJECT/SERVICE')],
  options: [option('-d, --detach', 'do not wait for it'), ...projectOptions()],
  examples: [['serfnode jobs run backup', 'a backup before a risky update']],
  runsIn: 'anywhere',
  run: async ({ job, detach, ...options }, context) => {
    const { host, jobs } = await findJobs(job, options, context)
    const [name = '', ...others] = jobs.map(jobName)
    if (others.length > 0)
      throw new CommandError('usage', `name one job of ${job}: ${[name, ...others].join(', ')}`)
    return runJobNow(host, name, detach, context)
  },
})

/** Resolves to the run's exit code. */
export const runJobNow = async (
  host: HostClient,
  name: string,
  detach: boolean | undefined,
  context: CommandContext,
): Promise<number> => {
  const { planned } = await host.post(`/v1/jobs/${name}/run`)
  if (detach) return 0
  const progress = createProgress(context.err)
  const run = await awaitRun(host, name, planned, progress).finally(progress.done)
  for (const line of run.output ?? []) context.out.line(line)
  context.err.line(`${name}: ${describeRun({ ...run, manual: false })}`)
  return run.state === 'succeeded' ? 0 : run.exit_code || 1
}
