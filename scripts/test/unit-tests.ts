import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { resolve } from 'node:path'
import { ROOT } from '../setup/paths.ts'
import { CHECKS, runCheck } from './checks.ts'
import type { Compiled } from './compile.ts'
import { needOf } from './declaration.ts'
import { inGroups } from './groups.ts'
import type { FileResult } from './results.ts'
import { runTestFiles } from './run-files.ts'
import { type Job, runAll } from './run-jobs.ts'

/** Only ends a file that would never end: on a busy machine one may wait long for its turn. */
const TIMEOUT_MS = 600_000

/** Processes at a time: many of them wait for something. */
const PLACES = 3 * availableParallelism()

/** Files that need nothing but Node.js, so that they run anywhere and at any time. */
export const quickOf = (files: readonly string[], compiled: Compiled): string[] =>
  files.filter((file) => needOf(compiled.importsOf(file)) === 'nothing')

type QuickRun = { compiled: Compiled; checks: boolean; repeat?: number; signal: AbortSignal }

/** Checks the sources and runs quick files, each of them `repeat` times. */
export const runQuick = async (
  files: readonly string[],
  { compiled, checks, repeat = 1, signal }: QuickRun,
): Promise<FileResult[]> => {
  const checked: Job[] = CHECKS.map((check) => ({
    run: async () => [await runCheck(check, signal)],
  }))
  const groups = inGroups(files, (file) => readFileSync(resolve(ROOT, file), 'utf8'))
  const tests: Job[] = groups
    .flatMap((group) => Array.from({ length: repeat }, () => group))
    .map((group) => ({
      run: () =>
        runTestFiles(
          group.map((file) => ({ file, program: compiled.programOf(file) })),
          { timeoutMs: TIMEOUT_MS, signal, isOffline: true },
        ),
    }))
  return runAll([...(checks ? checked : []), ...tests], { places: PLACES, signal })
}
