// `npm run soak:database`. Like `npm run lab`, it takes no lock: its lab has its own engines and images.
import { randomInt } from 'node:crypto'
import { join, relative } from 'node:path'
import { parseArgs } from 'node:util'
import { describeError } from '../src/lib/errors.ts'
import { LOCAL_ARCH } from '../src/operations/base-image/node-runtime.ts'
import { BASE } from '../test/support/images.ts'
import { soakDatabase } from '../test/support/soak/database/soak-database.ts'
import { SOAKED } from '../test/support/soak/database/subjects.ts'
import { ensureEngine, stopEngineIfOurs } from './setup/engine.ts'
import { ensureImage } from './setup/image.ts'
import { CACHE } from './setup/paths.ts'
import { readNumber } from './setup/read-number.ts'
import { createSteps } from './setup/steps.ts'
import { stopSignal } from './setup/stop-signal.ts'

const signal = stopSignal()

const readOptions = () => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      minutes: { type: 'string', default: '10' },
      seed: { type: 'string', default: `${randomInt(1_000_000)}` },
    },
  })
  const name = positionals.join(' ')
  const open = SOAKED[name]
  if (!open) throw new TypeError(`name one of: ${Object.keys(SOAKED).join(', ')}`)
  const seed = readNumber('seed', values.seed, 0)
  const minutes = readNumber('minutes', values.minutes, 1)
  return { open, seed, minutes, folder: join(CACHE, 'soak', `${name}-${seed}`) }
}

const main = async (): Promise<number> => {
  const options = readOptions()
  console.log(`seed ${options.seed}`)
  const steps = createSteps()
  const { docker, isOurs } = await ensureEngine(steps, 'test', signal)
  try {
    const { base } = await ensureImage({ docker, arch: LOCAL_ARCH, steps }, signal)
    await docker(['tag', base, BASE])
    const report = await soakDatabase({ ...options, signal })
    console.log({ ...report, lost: report.lost.length })
    console.log(`the report is in ${relative('.', options.folder)}`)
    signal.throwIfAborted()
    return report.failure || report.lost.length + report.notRecovered.length > 0 ? 1 : 0
  } finally {
    if (isOurs) await stopEngineIfOurs(docker, 'test', steps)
  }
}

try {
  process.exitCode = await main()
} catch (error) {
  const isUsage = error instanceof TypeError
  console.error(signal.aborted ? 'stopped' : isUsage ? error.message : describeError(error))
  process.exitCode = isUsage ? 2 : 1
}
