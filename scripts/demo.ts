import { parseArgs } from 'node:util'
import { describeError } from '../src/lib/errors.ts'
import { LOCAL_ARCH } from '../src/operations/base-image/node-runtime.ts'
import { checkAvailable } from './demo/availability.ts'
import type { Demo } from './demo/demo.ts'
import { DEMOS } from './demo/demos.ts'
import { removeDemo } from './demo/remove.ts'
import { startNodes } from './demo/start.ts'
import { stopDemos } from './demo/stop.ts'
import type { DockerCli } from './setup/docker.ts'
import { ensureEngine, stopEngineIfOurs } from './setup/engine.ts'
import { ensureExample } from './setup/example.ts'
import { ensureImage } from './setup/image.ts'
import { createSteps } from './setup/steps.ts'
import { stopSignal } from './setup/stop-signal.ts'

const USAGE = `usage: npm run demo                        set up and start the example
       npm run demo -- notebooks           the notebooks of the 2015 talk instead
       npm run demo -- jobs                an API, a queue and workers
       npm run demo -- --stop [--images]   remove all of them, with the images if wanted
       npm run demo -- NAME --stop         remove one: ${DEMOS.map(({ name }) => name).join(' or ')}`

const signal = stopSignal()
const steps = createSteps()

/** What this run has started, and must remove if it is interrupted. */
const started: { docker?: DockerCli; nodes: string[]; engine: boolean } = {
  nodes: [],
  engine: false,
}

const start = async (demo: Demo): Promise<void> => {
  const arch = LOCAL_ARCH
  const { docker, isOurs } = await ensureEngine(steps, 'demo', signal)
  Object.assign(started, { docker, engine: isOurs })
  await checkAvailable(docker, demo)
  const { name, base } = await ensureImage({ docker, arch, steps }, signal)
  await ensureExample(demo.example, { docker, steps, base, name }, signal)
  const printed = new Set<string>()
  const onStart = (lines: string[], created?: string) => {
    if (created !== undefined) started.nodes.push(created)
    // Print a variable assignment only once.
    for (const line of lines) if (!printed.has(line)) steps.print(`     $ ${line}`)
    for (const line of lines) printed.add(line)
  }
  const nodes = await startNodes(docker, demo, onStart, signal)
  console.log(await demo.show(docker, nodes, steps, signal))
}

const undo = async (demo: Demo): Promise<void> => {
  if (started.docker === undefined) return
  console.log('Interrupted; removing what this run started.')
  if (started.nodes.length > 0) await removeDemo(started.docker, demo, steps, started.nodes)
  if (started.engine) await stopEngineIfOurs(started.docker, 'demo', steps)
}

const findDemos = (names: string[]): Demo[] =>
  names.map((name) => {
    const demo = DEMOS.find((candidate) => candidate.name === name)
    if (demo === undefined) throw new TypeError(`there is no demo ${name}`)
    return demo
  })

const main = async (): Promise<number> => {
  const options = { stop: { type: 'boolean' }, images: { type: 'boolean' } } as const
  const { values, positionals } = parseArgs({ options, allowPositionals: true })
  if (values.images && !values.stop) throw new TypeError('--images needs --stop')
  if (positionals.length > 1) throw new TypeError('name at most one demo')
  const named = findDemos(positionals)
  if (values.stop) {
    const demos = named.length > 0 ? named : DEMOS
    await stopDemos(demos, steps, { images: values.images ?? false })
    return 0
  }
  const demo = named[0] ?? DEMOS[0]
  try {
    await start(demo)
    return 0
  } catch (error) {
    if (!signal.aborted) throw error
    await undo(demo)
    return 130
  }
}

main().then(
  (code) => {
    process.exitCode = code
  },
  (error: unknown) => {
    const isUsage = error instanceof TypeError
    console.error(isUsage ? `${error.message}\n${USAGE}` : `\n${describeError(error)}`)
    process.exitCode = isUsage ? 2 : 1
  },
)
