import { parseArgs } from 'node:util'
import { describeError } from '../src/lib/errors.ts'
import { ensureEngine } from './setup/engine.ts'
import { EXAMPLES, ensureExample } from './setup/example.ts'
import { ensureImage } from './setup/image.ts'
import { createSteps } from './setup/steps.ts'
import { stopSignal } from './setup/stop-signal.ts'

const NAMES = EXAMPLES.map(({ folder }) => folder).join(', ')

/** Without an example, only the image `serfnode` is built. */
const parseOptions = () => {
  const options = { arch: { type: 'string', default: process.arch } } as const
  const { values, positionals } = parseArgs({ options, allowPositionals: true })
  const arch = values.arch === 'amd64' ? 'x64' : values.arch
  if (arch !== 'x64' && arch !== 'arm64') {
    throw new TypeError(`--arch ${arch}: must be x64 (amd64) or arm64`)
  }
  const examples = positionals.map((name) => {
    const example = EXAMPLES.find(({ folder }) => folder === name)
    if (example === undefined) throw new TypeError(`there is no example ${name}, only ${NAMES}`)
    return example
  })
  return { arch, examples } as const
}

const signal = stopSignal()
const steps = createSteps()
try {
  const { arch, examples } = parseOptions()
  const { docker } = await ensureEngine(steps, 'demo', signal)
  const { name, base } = await ensureImage({ docker, arch, steps }, signal)
  for (const example of examples.flatMap((named) => [...(named.uses ?? []), named])) {
    await ensureExample(example, { docker, steps, base, name }, signal)
  }
} catch (error) {
  const isUsage = error instanceof TypeError
  console.error(signal.aborted ? 'stopped' : isUsage ? error.message : describeError(error))
  process.exitCode = isUsage ? 2 : 1
}
