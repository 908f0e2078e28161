import { JOB } from '../app/compose-file.ts'
import type { Life } from '../evidence/journal.ts'
import { formatTime } from './violation.ts'

/** A job starts at most once for each `up`, and has run if that `up` succeeded. */
export const findMiscountedJobs = (
  lives: readonly Life[],
  succeededReleases: readonly number[],
): string[] => {
  const runs = lives.filter(({ program }) => program === JOB)
  const releases = new Set([...succeededReleases, ...runs.map(({ release }) => release)])
  return [...releases].flatMap((release) => {
    const starts = runs
      .filter((run) => run.release === release)
      .map(({ host, from }) => `on ${host} at ${formatTime(from)}`)
    if (starts.length === 0) return `up succeeded, but the job of release ${release} never ran`
    return starts.length > 1 ? `the job of release ${release} ran ${starts.join(' and ')}` : []
  })
}
