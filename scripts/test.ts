// The test runner: `npm test` and `npm run test:TIER`. Unit tests run while the engine and the images are
// being set up; then the files that need Serf or Docker run. test/declaration.ts defines how a file says
// which of them it is.
import { describeError } from '../src/lib/errors.ts'
import { stopSignal } from './setup/stop-signal.ts'
import type { CompiledTests } from './test/compile.ts'
import { isUnitTest, type TestFile } from './test/declaration.ts'
import { runEngineTests } from './test/engine-tests.ts'
import { findTests, loadTests } from './test/find-tests.ts'
import { lockTests } from './test/lock.ts'
import { parseTestOptions, type TestRunOptions } from './test/options.ts'
import { formatSeconds, formatSlowest, formatSummary } from './test/report.ts'
import type { FileResult } from './test/results.ts'
import { runUnitTests } from './test/unit-tests.ts'

const signal = stopSignal()

const runTests = async (
  files: readonly TestFile[],
  compiled: CompiledTests,
  { checks, repeat }: TestRunOptions,
): Promise<FileResult[]> => {
  const runUnit = () => runUnitTests(files.filter(isUnitTest), { compiled, checks, repeat, signal })
  const engineFiles = files.filter((file) => !isUnitTest(file))
  if (engineFiles.length === 0) return runUnit()
  const unlock = await lockTests()
  try {
    const unitResults = runUnit()
    const repeated = Array.from({ length: repeat }, () => engineFiles).flat()
    const engineResults = await runEngineTests(repeated, { compiled, after: unitResults, signal })
    return [...(await unitResults), ...engineResults]
  } finally {
    await unlock()
  }
}

const main = async (): Promise<number> => {
  const started = performance.now()
  const options = parseTestOptions(process.argv.slice(2))
  const { parts, tiers } = options
  const paths = await findTests(parts)
  if (paths.length === 0) throw new Error(`no test file has ${parts.join(' or ')} in its path`)
  const { files, compiled } = await loadTests(paths)
  try {
    const selected = files.filter(({ tier }) => tiers.includes(tier))
    if (selected.length === 0) throw new Error(`no matching test file is in the tier ${tiers[0]}`)
    const results = await runTests(selected, compiled, options)
    console.log(formatSlowest(results))
    console.log(`total: ${formatSeconds(performance.now() - started)}`)
    if (signal.aborted) console.log('interrupted: the remaining files were not run')
    console.log(formatSummary(results))
    const passed = results.every(({ failures }) => failures.length === 0)
    return passed && results.length > 0 && !signal.aborted ? 0 : 1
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
