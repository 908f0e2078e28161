import { describeError } from '../../src/lib/errors.ts'
import { createSteps } from '../setup/steps.ts'
import type { CompiledTests } from './compile.ts'
import type { TestFile } from './declaration.ts'
import { longestFirst, readDurations } from './durations.ts'
import { provide, startProvisioning } from './provision.ts'
import { formatResult } from './report.ts'
import type { FileResult } from './results.ts'
import { runTestFiles } from './run-files.ts'
import { type JobControl, runJobs, type TestJob } from './run-jobs.ts'
import { setUp, type TestEngine, tearDown } from './set-up.ts'

/** Only meant to end a file that hangs. A proof may take half an hour beside others. */
const TIMEOUT_MINUTES = { fast: 30, slow: 30, proof: 45, vm: 90 }

type EngineRunOptions = JobControl & {
  compiled: CompiledTests
  after: Promise<unknown>
  jobs: number
}

const toSetUpFailure = (error: unknown, ms: number): FileResult => ({
  file: 'set-up of the engine',
  passed: 0,
  skipped: [],
  failures: [{ title: 'the engine and the images are ready', detail: describeError(error) }],
  output: '',
  ms,
  waitedMs: 0,
})

/**
 * Sets up the engine and what the files declare. The files start once `after` has resolved. A failed set-up is
 * one more result, so that the summary has it beside those of the files.
 */
export const runEngineTests = async (
  files: readonly TestFile[],
  { compiled, after, jobs, signal, onResult }: EngineRunOptions,
): Promise<FileResult[]> => {
  const steps = createSteps()
  const started = performance.now()
  const results: FileResult[] = []
  let engine: TestEngine | undefined
  try {
    const context = await setUp(steps, signal, (ensured) => {
      engine = ensured
    })
    // A long file that started late would end the run on an otherwise idle machine.
    const ordered = longestFirst(files, readDurations())
    const needs = ordered.flatMap((file) => file.needs)
    const provisioning = startProvisioning(needs, (need) => provide(need, context, signal))
    await after
    const toJob = ({ path, shares, needs, tier }: TestFile): TestJob => ({
      // With --repeat a file must not run beside itself: its container names are the same.
      shares: shares ?? path,
      ready: provisioning.ready(needs),
      run: () => {
        const program = compiled.program(path)
        const timeoutMs = TIMEOUT_MINUTES[tier] * 60_000
        return runTestFiles([{ file: path, program }], { timeoutMs, signal })
      },
    })
    const parallel = ordered.filter(({ alone }) => !alone).map(toJob)
    results.push(...(await runJobs(parallel, { concurrency: jobs, signal, onResult })))
    // A build has containers too, which a file that runs alone must not see.
    await provisioning.ready(needs)
    const alone = ordered.filter((file) => file.alone).map(toJob)
    results.push(...(await runJobs(alone, { concurrency: 1, signal, onResult })))
    await provisioning.finished()
  } catch (error) {
    signal.throwIfAborted()
    const failure = toSetUpFailure(error, performance.now() - started)
    console.log(formatResult(failure))
    results.push(failure)
  } finally {
    // The cleanup removes all temporary folders, also those of unit tests that still run.
    await Promise.allSettled([after])
    // A failed cleanup must not hide the results.
    const report = (error: unknown) => console.error(`cleanup failed: ${describeError(error)}`)
    if (engine) await tearDown(engine, steps).catch(report)
  }
  return results
}
