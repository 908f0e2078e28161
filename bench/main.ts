import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { ensureEngine, stopEngineIfOurs } from '../scripts/setup/engine.ts'
import { ensureImage } from '../scripts/setup/image.ts'
import { DIST } from '../scripts/setup/paths.ts'
import { createSteps, type Steps } from '../scripts/setup/steps.ts'
import { stopSignal } from '../scripts/setup/stop-signal.ts'
import { lockTests } from '../scripts/test/lock.ts'
import { describeError } from '../src/lib/errors.ts'
import { LOCAL_ARCH } from '../src/operations/base-image/node-runtime.ts'
import { IMAGE } from '../test/support/images.ts'
import { runScenarios } from './kit/run-scenarios.ts'
import { readResults, withReport, writeResults } from './pages/results.ts'
import { writePages } from './pages/write-pages.ts'
import { verdict } from './report/figure.ts'
import { describeMachine } from './report/machine.ts'
import { type BenchReport, renderReport, reportJson } from './report/report.ts'
import { SCENARIOS } from './scenarios/all.ts'

const USAGE = `usage: npm run bench [-- SCENARIO... [options]]
  --quick       do only a few runs, to check that the scenarios work
  --runs N      do N runs of each scenario instead of its default
  --json FILE   also write the report with all samples to FILE (it is always in dist/bench.json)
  --write       save the results of the scenarios that succeeded, and regenerate the pages
  --render      regenerate the pages from the saved results, without measuring
  --strict      exit with 1 when a target is missed
  scenarios: ${SCENARIOS.map(({ name }) => name).join(', ')}
  Scenarios with several hosts (host-killed, cuts, forgotten, takeover and others) need root. Together
  they take about three hours, with at most 12 hosts at a time.`

const OPTIONS = {
  quick: { type: 'boolean', default: false },
  runs: { type: 'string' },
  json: { type: 'string' },
  write: { type: 'boolean', default: false },
  render: { type: 'boolean', default: false },
  strict: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const

class UsageError extends Error {}

const parse = () => {
  try {
    return parseArgs({ options: OPTIONS, allowPositionals: true })
  } catch (error) {
    throw new UsageError(describeError(error))
  }
}

const readOptions = () => {
  const { values, positionals } = parse()
  const scenarios = SCENARIOS.filter(
    ({ name }) => positionals.length === 0 || positionals.includes(name),
  )
  const unknown = positionals.filter(
    (name) => !SCENARIOS.some((scenario) => scenario.name === name),
  )
  if (unknown.length > 0) throw new UsageError(`no such scenario: ${unknown.join(', ')}`)
  const runs = values.runs === undefined ? undefined : Number(values.runs)
  if (runs !== undefined && !(Number.isInteger(runs) && runs > 0)) {
    throw new UsageError(`--runs: expected a positive integer, found ${values.runs}`)
  }
  if (values.write && values.quick) {
    throw new UsageError('--write saves only full measurements: remove --quick')
  }
  return { ...values, runs, scenarios }
}

const signal = stopSignal()

const bench = async (options: ReturnType<typeof readOptions>, steps: Steps): Promise<number> => {
  const arch = LOCAL_ARCH
  const startedAt = performance.now()
  const { docker } = await ensureEngine(steps, 'test', signal)
  try {
    if (process.env['SERFNODE_IMAGE'] === undefined) {
      const { base } = await ensureImage({ docker, arch, steps }, signal)
      await docker(['tag', base, 'serfnode-base:trixie'])
    }
    const machine = await describeMachine(IMAGE, new Date())
    const { step } = steps
    const results = await runScenarios(options.scenarios, {
      socketPath: docker.socket,
      quick: options.quick,
      ...(options.runs === undefined ? {} : { runs: options.runs }),
      step,
      signal,
    })
    const tookS = Math.round((performance.now() - startedAt) / 1000)
    return await publishReport({ machine, tookS, results }, options)
  } finally {
    await stopEngineIfOurs(docker, 'test', steps)
  }
}

const publishReport = async (
  report: BenchReport,
  options: ReturnType<typeof readOptions>,
): Promise<number> => {
  const text = renderReport(report)
  console.log(`\n${text}`)
  const failed = report.results.filter((result) => result.failed !== undefined)
  await mkdir(DIST, { recursive: true })
  for (const file of [join(DIST, 'bench.json'), ...(options.json ? [options.json] : [])]) {
    await writeFile(file, reportJson(report))
    console.log(`\nall samples: ${file}`)
  }
  if (signal.aborted) return 130
  if (options.write) {
    const results = withReport(await readResults(), report)
    await writeResults(results)
    await writePages(results)
  }
  const missed = report.results
    .flatMap(({ figures }) => figures)
    .filter((figure) => verdict(figure) === 'MISSED')
  console.log(`\n${failed.length} scenarios failed, ${missed.length} targets missed`)
  return failed.length > 0 || (options.strict && missed.length > 0) ? 1 : 0
}

const main = async (): Promise<number> => {
  const options = readOptions()
  if (options.help) {
    console.log(USAGE)
    return 0
  }
  if (options.render) {
    await writePages(await readResults())
    return 0
  }
  const unlock = await lockTests()
  try {
    return await bench(options, createSteps())
  } finally {
    await unlock()
  }
}

void main()
  .catch((error: unknown) => {
    const isUsage = error instanceof UsageError
    console.error(isUsage ? `${error.message}\n${USAGE}` : `\n${describeError(error)}`)
    return isUsage ? 2 : 1
  })
  // Exit explicitly: an interrupted scenario may still hold handles open.
  .then((code) => process.exit(code))
