// The test process of a mutation run. It stands in for `node:test`, runs the selected tests with one
// mutant switched on, and writes a line of JSON to descriptor 3 for each step (see run-tests.ts).
// Plain JavaScript, because the process has no compiler.
import { readFileSync, writeSync } from 'node:fs'
import * as real from 'node:test'
import { pathToFileURL } from 'node:url'

const { mutant, selections, bail } = JSON.parse(readFileSync(0, 'utf8'))
const reached = new Set()
let selection
let current
/** Top-level registrations wait here for a suite, so that a hook applies only to its own file. */
let deferred

globalThis.$mutant = (index, forced, value) => {
  if (Boolean(value) === forced) return value
  if (!bail) reached.add(index)
  return index === mutant ? forced : value
}

const report = (type, more) => {
  const event = { type, program: selection.program, name: current, reached: [...reached], ...more }
  writeSync(3, `${JSON.stringify(event)}\n`)
  reached.clear()
}

const fail = () => {
  report('fail')
  if (bail) process.exit(1)
}

const register =
  (add) =>
  (...args) =>
    deferred ? void deferred.push(() => add(...args)) : add(...args)

const watched = (run) => async (context) => {
  try {
    await run(context)
  } catch {
    fail()
  }
}

const hook = (add) => register((run, options) => add(watched(run), options))

export const { mock } = real
export const before = hook(real.before)
export const after = hook(real.after)
export const beforeEach = hook(real.beforeEach)
export const afterEach = hook(real.afterEach)

// Options other than `skip` are dropped: tests run one at a time, and the parent has the deadline.
export const describe = register((name, ...rest) =>
  real.describe(name, { skip: rest[0].skip }, watched(rest.at(-1))),
)

export const test = register((name, ...rest) => {
  if (selection.names && !selection.names.includes(name)) return
  real.test(name, { skip: rest[0].skip }, async (context) => {
    report('step', { ms: 0 })
    current = name
    report('start')
    const startedS = process.uptime()
    await watched(rest.at(-1))(context)
    report('step', { ms: (process.uptime() - startedS) * 1000 })
    current = undefined
  })
})

const runAll = async () => {
  for (selection of selections) {
    report('start')
    const registrations = []
    deferred = registrations
    await import(pathToFileURL(selection.program).href).catch(fail)
    deferred = undefined
    real.describe(selection.program, () => {
      for (const add of registrations) add()
    })
    await real.test('end of file', () => report('step', { ms: 0 }))
  }
  process.exit(0)
}

process.on('uncaughtException', fail).on('unhandledRejection', fail)
// A test awaits something that can no longer happen.
process.on('beforeExit', () => process.exit(1))
// Not awaited, because the test files import this module.
void runAll()
