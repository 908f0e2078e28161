import { lineOf } from './report.ts'
import type { FileResult } from './results.ts'

/** A file to run, or several that share a process. */
export type Job = {
  run: () => Promise<FileResult[]>
  /** Jobs that share something only one of them can have, such as a port, run one after another. */
  shares?: string | undefined
  /** It begins when this has resolved, and leaves its place to others until then. */
  needs?: Promise<void> | undefined
}

/** Runs jobs in their order, `places` at a time, and prints a line for each that has ended. */
export const runAll = async (
  jobs: readonly Job[],
  { places, signal }: { places: number; signal: AbortSignal },
): Promise<FileResult[]> => {
  const results: FileResult[] = []
  const waiting = [...jobs]
  const running = new Map<Job, Promise<void>>()
  const pending = new Map<Job, Promise<unknown>>()
  for (const job of jobs) {
    if (job.needs)
      pending.set(
        job,
        job.needs.then(() => pending.delete(job)),
      )
  }
  const taken = (job: Job) =>
    job.shares !== undefined && [...running.keys()].some(({ shares }) => shares === job.shares)
  const run = async (job: Job) => {
    for (const result of await job.run()) {
      results.push(result)
      console.log(lineOf(result))
    }
    running.delete(job)
  }
  while (!signal.aborted && waiting.length > 0) {
    const next = waiting.findIndex((job) => !pending.has(job) && !taken(job))
    if (next !== -1 && running.size < places) {
      const [job] = waiting.splice(next, 1)
      if (job) running.set(job, run(job))
    } else await Promise.race([...running.values(), ...pending.values()])
  }
  await Promise.all(running.values())
  return results
}
