import { availableParallelism } from 'node:os'
import { CHECKS, runCheck } from './checks.ts'
import type { CompiledTests } from './compile.ts'
import type { TestFile } from './declaration.ts'
import { UNIT_PROCESSES_PER_CORE } from './durations.ts'
import { readSource } from './find-tests.ts'
import type { FileResult } from './results.ts'
import { runTestFiles } from './run-files.ts'
import { type JobControl, runJobs, type TestJob } from './run-jobs.ts'

/** Only meant to end a file that hangs: on a busy machine a process can wait long for the processor. */
const TIMEOUT_MS = 600_000

const CONCURRENCY = UNIT_PROCESSES_PER_CORE * availableParallelism()

/** A hook outside any `describe` would apply to every file in the process. */
const TOP_LEVEL_HOOK = /^(before|after)(Each)?\(/m

const topFolder = (path: string): string => path.split('/').slice(0, 2).join('/')

/**
 * Decides which files share a process: those of one folder of `test/`, because starting a process and loading
 * the sources takes longer than most files do. Long files and large groups come first.
 */
export const groupIntoProcesses = (
  files: readonly TestFile[],
  read: (path: string) => string = readSource,
): string[][] => {
  const groups = new Map<string, string[]>()
  for (const { path } of files.filter(({ long }) => !long)) {
    const key = TOP_LEVEL_HOOK.test(read(path)) ? path : topFolder(path)
    groups.set(key, [...(groups.get(key) ?? []), path])
  }
  const longFiles = files.filter(({ long }) => long).map(({ path }) => [path])
  return [...longFiles, ...[...groups.values()].sort((a, b) => b.length - a.length)]
}

type UnitRunOptions = JobControl & {
  compiled: CompiledTests
  /** Whether to check format, lint, types and scripts too. */
  checks: boolean
  repeat?: number
}

/** Runs files that need nothing but Node.js, each `repeat` times. */
export const runUnitTests = (
  files: readonly TestFile[],
  { compiled, checks, repeat = 1, signal, onResult }: UnitRunOptions,
): Promise<FileResult[]> => {
  const checkJobs = (checks ? CHECKS : []).map(
    (check): TestJob => ({ run: async () => [await runCheck(check, signal)] }),
  )
  // A test of another tier may download.
  const mayDownload = new Set(files.filter(({ tier }) => tier !== 'fast').map(({ path }) => path))
  const testJobs = groupIntoProcesses(files)
    .flatMap((group) => Array.from({ length: repeat }, () => group))
    .map(
      (group): TestJob => ({
        run: () =>
          runTestFiles(
            group.map((file) => ({ file, program: compiled.program(file) })),
            {
              timeoutMs: TIMEOUT_MS,
              signal,
              isOffline: !group.some((path) => mayDownload.has(path)),
            },
          ),
      }),
    )
  return runJobs([...checkJobs, ...testJobs], { concurrency: CONCURRENCY, signal, onResult })
}
