import { parseArgs } from 'node:util'
import { LOCAL_ARCH } from '../../src/operations/base-image/node-runtime.ts'
import { openLab } from '../../test/support/lab/lab.ts'
import { hostNames } from '../../test/support/lab/names.ts'
import { checkMachine } from '../../test/support/lab/requirements.ts'
import { ensureEngine } from '../setup/engine.ts'
import { ensureImage } from '../setup/image.ts'
import { ensureNewestEngine } from '../setup/newest-engine.ts'
import { createSteps, type Steps } from '../setup/steps.ts'
import type { LabCommand } from './command.ts'

const options = {
  image: { type: 'string', multiple: true },
  'no-image': { type: 'boolean' },
  'newest-engine': { type: 'string', multiple: true },
} as const

const buildImages = async (steps: Steps, signal: AbortSignal): Promise<string[]> => {
  const arch = LOCAL_ARCH
  const { docker } = await ensureEngine(steps, 'demo', signal)
  const { name, base } = await ensureImage({ docker, arch, steps }, signal)
  return [name, base]
}

export const up: LabCommand = {
  name: 'up',
  usage: '[HOSTS] [--image NAME]... [--no-image] [--newest-engine HOST]...',
  about:
    'create a lab, with 3 hosts by default; every engine gets the named images, or else serfnode and its base image',
  run: async (id, args) => {
    const { values, positionals } = parseArgs({ args, options, allowPositionals: true })
    if (positionals.length > 1) throw new TypeError(`one argument too many: ${positionals[1]}`)
    const hosts = Number(positionals[0] ?? 3)
    if (!Number.isInteger(hosts)) throw new TypeError(`${positionals[0]} is not a number of hosts`)
    // Validate first, so that no image is built in vain.
    hostNames(hosts)
    checkMachine()

    const stop = new AbortController()
    process.once('SIGINT', () => stop.abort())
    process.once('SIGTERM', () => stop.abort())
    const steps = createSteps()
    const requested = values['no-image'] ? [] : values.image
    const images = requested ?? (await buildImages(steps, stop.signal))
    const newestEngine = values['newest-engine'] ?? []
    if (newestEngine.length > 0) {
      const { docker } = await ensureEngine(steps, 'demo', stop.signal)
      await ensureNewestEngine({ docker, steps }, stop.signal)
    }
    const lab = await steps.step(`${hosts} hosts`, () =>
      openLab({ hosts, images, newestEngine, id, stays: true }),
    )
    if (stop.signal.aborted) {
      await lab.close()
      return 130
    }
    for (const { name, address } of lab.hosts) steps.print(`     ${name} ${address}`)
    const option = id === 'hand' ? '' : ` --lab ${id}`
    steps.print(
      `     npm run lab --${option} exec h1 docker ps; at the end npm run lab --${option} down`,
    )
    return 0
  },
}
