import { parseArgs } from 'node:util'
import { describeError } from '../src/lib/errors.ts'
import { LOCAL_ARCH } from '../src/operations/base-image/node-runtime.ts'
import { ENGINES, type EngineName } from '../test/support/engines/engines.ts'
import { ensureDebian } from './setup/base.ts'
import { ROOT } from './setup/paths.ts'
import { tryRun } from './setup/run.ts'
import { createSteps } from './setup/steps.ts'
import { stopSignal } from './setup/stop-signal.ts'
import { lockTests } from './test/lock.ts'
import { setUp, type TestEngine, tearDown } from './test/set-up.ts'

const STORIES = [
  'test/e2e/children/other-engines.test.ts',
  'test/runtime/images/on-engines.test.ts',
]
const STORY_MS = 900_000

const signal = stopSignal()
const steps = createSteps()

const isEngineName = (name: string): name is EngineName => Object.hasOwn(ENGINES, name)

const readNames = (): EngineName[] => {
  const { positionals } = parseArgs({ allowPositionals: true })
  const unknown = positionals.find((name) => !isEngineName(name))
  if (unknown !== undefined) {
    throw new TypeError(`there is no engine ${unknown}, only ${Object.keys(ENGINES).join(', ')}`)
  }
  const names = positionals.length > 0 ? positionals : Object.keys(ENGINES)
  return names.filter(isEngineName)
}

/** Runs the stories on one engine, prints a line with the result, and returns whether they passed. */
const tryEngine = async (name: EngineName, socket: string): Promise<boolean> => {
  const env = { DOCKER_HOST: `unix://${socket}`, SERFNODE_TEST_ENGINE: name }
  const args = ['--import', 'tsx', '--test', '--test-reporter', 'spec', ...STORIES]
  const result = await steps.step(`the stories on ${name}`, (onLine) =>
    tryRun(process.execPath, args, { cwd: ROOT, env, timeoutMs: STORY_MS, signal, onLine }),
  )
  const [, engine = name] = /^engine \S+: (.*)$/m.exec(result.stdout) ?? []
  if (result.code !== 0) steps.print(result.stdout.trimEnd())
  steps.print(`${result.code === 0 ? 'ok  ' : 'FAIL'} ${engine}`)
  return result.code === 0
}

const main = async (): Promise<number> => {
  const names = readNames()
  const unlock = await lockTests()
  let engine: TestEngine | undefined
  try {
    const { docker } = await setUp(steps, signal, (started) => {
      engine = started
    })
    const arch = LOCAL_ARCH
    let failed = 0
    for (const name of names) {
      signal.throwIfAborted()
      const { suite } = ENGINES[name]
      if (suite !== 'trixie') await ensureDebian(suite, { docker, arch, steps }, signal)
      if (!(await tryEngine(name, docker.socket))) failed += 1
    }
    return failed === 0 ? 0 : 1
  } finally {
    if (engine) await tearDown(engine, steps)
    await unlock()
  }
}

try {
  process.exitCode = await main()
} catch (error) {
  const isUsage = error instanceof TypeError
  console.error(signal.aborted ? 'stopped' : isUsage ? error.message : describeError(error))
  process.exitCode = isUsage ? 2 : 1
}
