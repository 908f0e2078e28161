import { formatResult } from './report.ts'
import type { FileResult } from './results.ts'

/** One process: a test file, several that share the process, or a check. */
export type TestJob = {
  run: () => Promise<FileResult[]>
  /** Jobs with the same value never run at once. */
  shares?: string | undefined
  /** The job starts only after this has resolved. Later jobs may overtake it until then. */
  ready?: Promise<unknown> | undefined
}

export type JobControl = {
  signal: AbortSignal
  onResult?: ((result: FileResult) => void) | undefined
}

/** Runs jobs in order, `concurrency` at a time, and prints each result as it arrives. */
export const runJobs = async (
  jobs: readonly TestJob[],
  { concurrency, signal, onResult }: JobControl & { concurrency: number },
): Promise<FileResult[]> => {
  const results: FileResult[] = []
  const queue = [...jobs]
  const running = new Map<TestJob, Promise<void>>()
  const notReady = new Map<TestJob, Promise<unknown>>()
  for (const job of jobs) {
    const ready = job.ready?.then(() => notReady.delete(job))
    if (ready) notReady.set(job, ready)
  }
  const conflicts = (job: TestJob) =>
    job.shares !== undefined && [...running.keys()].some(({ shares }) => shares === job.shares)
  const run = async (job: TestJob) => {
    for (const result of await job.run()) {
      results.push(result)
      // An interrupted file may have run only some of its tests.
      if (!signal.aborted) onResult?.(result)
      console.log(formatResult(result))
    }
    running.delete(job)
  }
  while (!signal.aborted && queue.length > 0) {
    const next = queue.findIndex((job) => !notReady.has(job) && !conflicts(job))
    if (next !== -1 && running.size < concurrency) {
      const [job] = queue.splice(next, 1)
      if (job) running.set(job, run(job))
    } else await Promise.race([...running.values(), ...notReady.values()])
  }
  await Promise.all(running.values())
  return results
}
