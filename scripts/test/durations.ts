// How long each test file takes beside others on two cores, and what follows for a whole run.
import { isUnitTest, type TestFile } from './declaration.ts'
import { readSource } from './find-tests.ts'

export const DURATIONS_FILE = 'test/durations.json'

/** Seconds, by path. */
export type Durations = Readonly<Record<string, number>>

/**
 * Files that use the engine at once, each with its own container names and labels. More would only keep
 * two cores saturated: the run takes as long, and every wait in it longer.
 */
export const ENGINE_CONCURRENCY = 3

/** More processes than cores, because many unit tests wait for timers or sockets. */
export const UNIT_PROCESSES_PER_CORE = 3

const CORES = 2

/** A story without a recorded duration counts as somewhat longer than the average of its tier. */
const UNRECORDED_SECONDS = { fast: 45, slow: 150, proof: 540, vm: 1_200 }

export const readDurations = (): Durations => JSON.parse(readSource(DURATIONS_FILE))

const secondsOf = (file: TestFile, durations: Durations): number =>
  durations[file.path] ?? (isUnitTest(file) ? 1 : UNRECORDED_SECONDS[file.tier])

export const longestFirst = (files: readonly TestFile[], durations: Durations): TestFile[] =>
  files.toSorted((a, b) => secondsOf(b, durations) - secondsOf(a, durations))

/** The time of one run, without its set-up: the unit tests, the stories, and then those that run alone. */
export const estimateSeconds = (files: readonly TestFile[], durations: Durations): number => {
  const phase = (isIncluded: (file: TestFile) => boolean, concurrency: number): number => {
    const seconds = files.filter(isIncluded).map((file) => secondsOf(file, durations))
    return Math.max(...seconds, seconds.reduce((sum, each) => sum + each, 0) / concurrency)
  }
  return (
    phase(isUnitTest, UNIT_PROCESSES_PER_CORE * CORES) +
    phase((file) => !isUnitTest(file) && !file.alone, ENGINE_CONCURRENCY) +
    phase((file) => file.alone, 1)
  )
}
