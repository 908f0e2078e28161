import { formatSteps } from '../../lib/steps.ts'
import type { Screen, Style } from '../../lib/terminal/screen.ts'
import { formatAge } from '../../spec/units.ts'
import type { JobRunView, JobView } from '../../views/policy-views.ts'
import { formatUtc } from '../../views/text/format.ts'
import { jobName, runState } from '../../views/text/replica-labels.ts'
import { type Column, renderTable } from './table.ts'

const NONE = '-'

export const describeNextRun = ({ next_run }: JobView, nowMs: number): string => {
  if (next_run === undefined) return 'suspended'
  const ms = Date.parse(next_run) - nowMs
  return ms > 0 ? `${formatUtc(next_run)} (in ${formatAge(ms)})` : `due for ${formatAge(-ms)}`
}

const describeTrouble = ({ obstacle, failure, steps = [] }: JobView, prefix?: string): string =>
  [
    obstacle,
    failure &&
      `the run of ${formatUtc(failure.planned)} ${failure.type === 'missed' ? 'was missed' : 'failed'}: ${failure.reason}`,
    formatSteps(steps, prefix),
  ]
    .filter(Boolean)
    .join('; ')

export const renderJobs = (
  jobs: readonly JobView[],
  screen: Screen,
  nowMs: number,
  prefix?: string,
): string =>
  renderTable<JobView>(
    [
      { title: 'JOB', value: jobName, rank: 0 },
      { title: 'SCHEDULE', value: ({ schedule }) => schedule, rank: 2, overflow: 'end' },
      {
        title: 'NEXT RUN',
        value: (job) => describeNextRun(job, nowMs),
        rank: 1,
        overflow: 'never',
      },
      {
        title: 'NOTE',
        value: (job) => describeTrouble(job, prefix),
        rank: 3,
        overflow: 'below',
        optional: true,
      },
    ],
    jobs,
    screen,
  )

export const formatRunDuration = ({ duration_ms: ms }: JobRunView): string =>
  ms === undefined ? NONE : ms < 10_000 ? `${(ms / 1000).toFixed(1)}s` : formatAge(ms)

/** What its state and exit code do not say. */
export const listRunRemarks = ({
  manual,
  skipped_since,
  reason,
  exit_code,
}: JobRunView): string[] => [
  ...(manual ? ['started by a user'] : []),
  ...(skipped_since ? [`skipped the times since ${formatUtc(skipped_since)}`] : []),
  ...(reason && reason !== `exited with code ${exit_code}` ? [reason] : []),
]

const RUN_STYLES: Partial<Record<string, Style>> = {
  succeeded: 'green',
  failed: 'red',
  interrupted: 'red',
  retrying: 'red',
  unknown: 'yellow',
}

type RunRow = JobRunView & { job: string }

const RUN_COLUMNS: readonly Column<RunRow>[] = [
  { title: 'JOB', value: ({ job }) => job, rank: 0 },
  { title: 'STARTED', value: ({ started }) => formatUtc(started), rank: 2, overflow: 'never' },
  {
    title: 'STATE',
    value: runState,
    style: (run) => RUN_STYLES[runState(run)],
    rank: 1,
    overflow: 'never',
  },
  { title: 'DURATION', value: formatRunDuration, rank: 4, overflow: 'never' },
  { title: 'EXIT', value: ({ exit_code }) => `${exit_code ?? NONE}`, rank: 3, overflow: 'never' },
  { title: 'HOST', value: ({ host }) => host, rank: 5 },
  {
    title: 'LAST OUTPUT',
    value: (run) =>
      [...(run.output ?? []).slice(-1), ...listRunRemarks(run).map((text) => `(${text})`)].join(
        ' ',
      ),
    rank: 6,
    overflow: 'below',
    optional: true,
  },
]

export const renderRuns = (runs: readonly RunRow[], screen: Screen): string =>
  renderTable(RUN_COLUMNS, runs, screen)
