import { availableParallelism } from 'node:os'
import { CHECKS, runCheck } from './checks.ts'
import type { Compiled } from './compile.ts'
import { needOf } from './needs.ts'
import { inOrder } from './order.ts'
import { type Job, runAll } from './run-all.ts'
import { type FileResult, runTestFile } from './run-file.ts'

/** Only ends a file that would never end: on a busy machine one may wait long for its turn. */
const TIMEOUT_MS = 600_000

/** Files at a time: about half of them wait for something. */
const PLACES = 2 * availableParallelism()

/** Files that need nothing but Node.js, so that they run anywhere and at any time. */
export const quickOf = (files: readonly string[], compiled: Compiled): string[] =>
  files.filter((file) => needOf(compiled.importsOf(file)) === 'nothing')

/** Checks the sources and runs quick files. */
export const runQuick = async (
  files: readonly string[],
  { compiled, checks, signal }: { compiled: Compiled; checks: boolean; signal: AbortSignal },
): Promise<FileResult[]> => {
  const checked: Job[] = CHECKS.map((check) => ({
    file: check.name,
    run: () => runCheck(check, signal),
  }))
  const tests: Job[] = inOrder(files).map((file) => ({
    file,
    run: () =>
      runTestFile(
        { file, program: compiled.programOf(file) },
        { timeoutMs: TIMEOUT_MS, signal, isOffline: true },
      ),
  }))
  return runAll([...(checks ? checked : []), ...tests], { places: PLACES, signal })
}
