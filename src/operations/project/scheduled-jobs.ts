import type { HostClient } from '../../connect/api/host-client.ts'
import { requireHost } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { JobHistoryView, JobRunView } from '../../views/policy-views.ts'
import { jobName, runState } from '../../views/text/replica-labels.ts'
import { currentProjectName, matchReplicas } from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import type { ProjectOptions } from './find-project.ts'

export const SETUP_HINT = 'give a service x-serfnode.schedule, as docs/deploy/jobs.md shows'

export const findJobs = async (
  name: string | undefined,
  options: ProjectOptions,
  context: OperationContext,
) => {
  const host = await requireHost(context)
  const all = (await host.get('/v1/jobs')).jobs.filter(
    ({ project }) => project === (options.projectName ?? project),
  )
  if (name === undefined) return { host, jobs: all }
  const jobs = matchReplicas(all, name, await currentProjectName(options, context))
  if (jobs.length > 0) return { host, jobs }
  throw new CommandError('not-found', `there is no scheduled job ${name}`, {
    hint: all.length > 0 ? `scheduled jobs: ${all.map(jobName).join(', ')}` : SETUP_HINT,
  })
}

/** Resolves once the run has ended and its output is known. */
export const awaitRun = async (
  host: HostClient,
  name: string,
  planned: string,
  progress: Progress,
): Promise<JobRunView> => {
  let shown = ''
  return host.until('/v1/jobs', ({ jobs }) => {
    const job = jobs.find((each) => jobName(each) === name)
    const run = job?.runs.find((each) => each.manual && each.planned === planned)
    if (
      run &&
      run.state !== 'running' &&
      (run.output || run.state === 'unknown' || run !== job?.runs[0])
    )
      return run
    const obstacle = !run && explainNoRun(job, planned)
    if (obstacle) throw new CommandError('failed', `${name} was not run: ${obstacle}`)
    const line = printable(
      `${name}: ${run ? describeProgress(run) : (job?.obstacle ?? 'starting')}`,
    )
    if (line !== shown) progress.update(line)
    shown = line
    return undefined
  })
}

const describeProgress = (run: JobRunView): string =>
  `${runState(run)} on ${run.host}${run.reason ? `: ${run.reason}` : ''}`

const explainNoRun = (job: JobHistoryView | undefined, planned: string): string | undefined => {
  if (!job?.next_run) return 'it was removed or suspended'
  return job.failure?.type === 'missed' && job.failure.planned >= planned
    ? job.failure.reason
    : undefined
}
