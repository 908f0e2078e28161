// The test runner: `npm test`, `test:TIER` and `test:all`. Unit tests run while the engine and the images are
// being set up; then the files that need Serf or Docker run. test/declaration.ts defines how a file says
// which of them it is.
import { describeError } from '../src/lib/errors.ts'
import { stopSignal } from './setup/stop-signal.ts'
import type { CompiledTests } from './test/compile.ts'
import { isUnitTest } from './test/declaration.ts'
import { runEngineTests } from './test/engine-tests.ts'
import { findTests, loadTests, readSource } from './test/find-tests.ts'
import { openJournal } from './test/journal.ts'
import { lockTests } from './test/lock.ts'
import { parseTestOptions, type TestRunOptions } from './test/options.ts'
import { planRun, type TestBatch } from './test/plan-run.ts'
import { formatSeconds, formatSlowest, formatSummary } from './test/report.ts'
import type { FileResult } from './test/results.ts'
import { readShards } from './test/shards.ts'
import { runUnitTests } from './test/unit-tests.ts'

const signal = stopSignal()
const journal = openJournal()

const runBatch = async (
  { title, files, checks }: TestBatch,
  compiled: CompiledTests,
  { repeat, jobs }: TestRunOptions,
): Promise<FileResult[]> => {
  if (title) console.log(`\n${title}: ${files.length} files`)
  const common = { compiled, signal, onResult: journal.add }
  const runUnit = () => runUnitTests(files.filter(isUnitTest), { ...common, checks, repeat })
  const engineFiles = files.filter((file) => !isUnitTest(file))
  if (engineFiles.length === 0) return runUnit()
  const unlock = await lockTests()
  try {
    const unitResults = runUnit()
    const repeated = Array.from({ length: repeat }, () => engineFiles).flat()
    const engineResults = await runEngineTests(repeated, { ...common, after: unitResults, jobs })
    return [...(await unitResults), ...engineResults]
  } finally {
    await unlock()
  }
}

const main = async (): Promise<number> => {
  const started = performance.now()
  const options = parseTestOptions(process.argv.slice(2))
  const { parts, all, resume } = options
  const paths = await findTests(parts)
  if (paths.length === 0) throw new Error(`no test file has ${parts.join(' or ')} in its path`)
  const { files, compiled } = await loadTests(paths)
  try {
    const { version } = JSON.parse(readSource('package.json'))
    const passedBefore = journal.listPassed()
    const batches = planRun(options, { files, shards: readShards(), version, passed: passedBefore })
    if (!resume && batches.every((batch) => batch.files.length === 0))
      throw new Error('no matching test file is in that tier or shard')
    if (all && (!resume || passedBefore.size === 0)) journal.start()
    const results: FileResult[] = []
    for (const batch of batches) {
      if (!signal.aborted) results.push(...(await runBatch(batch, compiled, options)))
    }
    console.log(formatSlowest(results))
    console.log(`total: ${formatSeconds(performance.now() - started)}`)
    if (signal.aborted) console.log('interrupted: the remaining files were not run')
    const passed = results.every(({ failures }) => failures.length === 0) && !signal.aborted
    const earlier = paths.filter((path) => passedBefore.has(path)).length
    if (resume) console.log(`resumed: ${earlier} files had passed before, and were not run again`)
    if (all && !passed) console.log('to run only what has not passed, add --resume')
    console.log(formatSummary(results))
    return passed ? 0 : 1
  } finally {
    compiled.remove()
  }
}

main().then(
  (code) => {
    process.exitCode = code
  },
  (error: unknown) => {
    console.error(signal.aborted ? 'interrupted' : `\n${describeError(error)}`)
    process.exitCode = 1
  },
)
