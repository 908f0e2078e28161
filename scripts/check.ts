// npm run check: format, lint, types, shell and Perl scripts, and the unit tests. It needs neither Serf nor Docker.
import { describeError } from '../src/lib/errors.ts'
import { stopSignal } from './setup/stop-signal.ts'
import { isUnitTest } from './test/declaration.ts'
import { findTests, loadTests } from './test/find-tests.ts'
import { formatSeconds, formatSlowest, formatSummary } from './test/report.ts'
import { runUnitTests } from './test/unit-tests.ts'

const signal = stopSignal()

const main = async (): Promise<number> => {
  const started = performance.now()
  const { files, compiled } = await loadTests(await findTests())
  try {
    const selected = files.filter((file) => file.tier === 'fast' && isUnitTest(file))
    const results = await runUnitTests(selected, { compiled, checks: true, signal })
    console.log(formatSlowest(results))
    const total = formatSeconds(performance.now() - started)
    console.log(`total: ${total}; npm test and npm run test:all run the files that need Docker`)
    console.log(formatSummary(results))
    const passed = results.every(({ failures }) => failures.length === 0)
    return passed && !signal.aborted ? 0 : 1
  } finally {
    compiled.remove()
  }
}

process.exitCode = await main().catch((error: unknown) => {
  console.error(describeError(error))
  return 1
})
