import { stopSignal } from './setup/stop-signal.ts'
import { compileTests } from './test/compile.ts'
import { findTests } from './test/find-tests.ts'
import { longestOf, seconds, summaryOf } from './test/report.ts'
import { quickOf, runQuick } from './test/unit-tests.ts'

// npm run check: all that needs no engine
const signal = stopSignal()
const started = performance.now()
const files = await findTests()
const compiled = await compileTests(files)
try {
  const quick = quickOf(files, compiled)
  const results = await runQuick(quick, { compiled, checks: true, signal })
  console.log(longestOf(results))
  console.log(
    `all of it: ${seconds(performance.now() - started)}; npm test runs the other files too`,
  )
  console.log(summaryOf(results))
  const isGreen = results.every(({ failures }) => failures.length === 0)
  process.exitCode = isGreen && !signal.aborted ? 0 : 1
} finally {
  compiled.remove()
}
