// The test process of a mutation run. It stands in for `node:test`, reads jobs from stdin, runs the
// tests of each with one mutant switched on, and writes a line of JSON to descriptor 3 for each step
// (see run-tests.ts). Plain JavaScript, because the process has no compiler.
import { existsSync, readFileSync, writeFileSync, writeSync } from 'node:fs'
import { createRequire } from 'node:module'
import { Socket } from 'node:net'
import { resolve } from 'node:path'
import { createInterface } from 'node:readline'
import * as real from 'node:test'
import { Script } from 'node:vm'

const BUNDLE = resolve('mutants.js')
const CODE_CACHE = resolve('mutants.cache')
/** For the test that is running, so that an endless loop meets its timeout first. */
const GRACE_S = 4

let job = {}
let hasFailed = false
let jobCpuUs = 0
const reached = new Set()
let selection
let current
/** Top-level registrations wait here for a suite, so that a hook applies only to its own file. */
let deferred

/** The simulations reach most of the scheduler, so one survivor there would take minutes. */
const isOverBudget = (graceS = 0) =>
  job.mutant !== undefined && (process.cpuUsage().user - jobCpuUs) / 1e6 > job.budgetS + graceS

let evaluations = 0
globalThis.$mutant = (index, forced, value) => {
  if (++evaluations % 10_000 === 0 && isOverBudget(GRACE_S)) process.exit(0)
  if (Boolean(value) === forced) return value
  if (job.bail === false) reached.add(index)
  return index === job.mutant ? forced : value
}

globalThis.$predicate =
  (index, forced, predicate) =>
  (...args) =>
    globalThis.$mutant(index, forced, predicate(...args))

const report = (type, more) => {
  const event = { type, program: selection?.program, name: current, reached: [...reached], ...more }
  writeSync(3, `${JSON.stringify(event)}\n`)
  reached.clear()
}

const fail = (error) => {
  report('fail', { error: String(error).split('\n')[0] })
  if (job.bail) hasFailed = true
}

const register =
  (add) =>
  (...args) =>
    deferred ? void deferred.push(() => add(...args)) : add(...args)

const watched = (run) => async (context) => {
  try {
    await run(context)
  } catch (error) {
    fail(error)
  }
}

const hook = (add) => register((run, options) => add(watched(run), options))

const before = hook(real.before)
const after = hook(real.after)
const beforeEach = hook(real.beforeEach)
const afterEach = hook(real.afterEach)

// Options other than `skip` are dropped: tests run one at a time, and the parent has the deadline.
const describe = register((name, ...rest) =>
  real.describe(name, { skip: rest[0].skip }, watched(rest.at(-1))),
)

const test = register((name, ...rest) => {
  if (selection.names && !selection.names.includes(name)) return
  real.test(name, { skip: rest[0].skip }, async (context) => {
    if (hasFailed || isOverBudget()) return
    report('step', { ms: 0 })
    current = name
    report('start')
    const startedS = process.uptime()
    await watched(rest.at(-1))(context)
    report('step', { ms: (process.uptime() - startedS) * 1000 })
    current = undefined
  })
})

// A mutant may get past the check at which a test expects to end, and must not reach a real engine
// or another machine.
const { connect } = Socket.prototype
Socket.prototype.connect = function (...args) {
  const [target, second] = args.flat()
  const host = target.host ?? (typeof second === 'string' ? second : 'localhost')
  const path = typeof target === 'string' ? target : (target.path ?? '')
  const isOutside = path ? /^(\/var)?\/run\//.test(path) : !/^(localhost$|127\.|::1$)/.test(host)
  return connect.apply(this, isOutside ? [resolve('no-engine.sock')] : args)
}

const loadBundle = async () => {
  const cachedData = existsSync(CODE_CACHE) ? readFileSync(CODE_CACHE) : undefined
  const script = new Script(readFileSync(BUNDLE, 'utf8'), { cachedData })
  const require = createRequire(BUNDLE)
  const standIn = {
    mock: real.mock,
    before,
    after,
    beforeEach,
    afterEach,
    describe,
    test,
    it: test,
  }
  const loaders = {}
  await script.runInThisContext()(
    (name) => (name === 'node:test' ? standIn : require(name)),
    loaders,
  )
  return { script, loaders }
}

/** A file is loaded once, and each job repeats its calls of `describe` and `test`. */
const registrations = new Map()

const runSelection = async (loaders) => {
  const { program } = selection
  report('start')
  if (!registrations.has(program)) {
    deferred = []
    registrations.set(program, deferred)
    await loaders[program]().catch(fail)
    deferred = undefined
  }
  real.describe(program, () => {
    for (const add of registrations.get(program)) add()
  })
  await real.test('end of file', () => report('step', { ms: 0 }))
}

const runJobs = async () => {
  const { script, loaders } = await loadBundle()
  for await (const line of createInterface(process.stdin)) {
    process.stdin.unref()
    job = JSON.parse(line)
    hasFailed = false
    jobCpuUs = process.cpuUsage().user
    for (selection of job.selections) if (!hasFailed && !isOverBudget()) await runSelection(loaders)
    if (job.writesCache) writeFileSync(CODE_CACHE, script.createCachedData())
    job = {}
    process.stdin.ref()
    report('done')
  }
  process.exit(0)
}

const failUncaught = (error) => {
  fail(error)
  // The test may never end. Between jobs, the error belongs to no mutant.
  if (job.bail !== false) process.exit(1)
}

process.on('uncaughtException', failUncaught).on('unhandledRejection', failUncaught)
// A test awaits something that can no longer happen.
process.on('beforeExit', () => process.exit(1))
await runJobs()
