import { mkdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { connectDocker } from '../../src/drivers/docker/client.ts'
import { readFileIfExists, writeAtomic } from '../../src/lib/files.ts'
import { buildBaseImage } from '../../src/operations/base-image/build-base-image.ts'
import { type Arch, fetchNodeRuntime } from '../../src/operations/base-image/node-runtime.ts'
import {
  MAX_PACKAGE_AGE_MS,
  readPackageDate,
} from '../../src/operations/base-image/package-date.ts'
import { ensureBase } from './base.ts'
import { bundle } from './bundle.ts'
import type { DockerCli } from './docker.ts'
import { ensureEmulator } from './emulator.ts'
import { SetupError } from './errors.ts'
import { CACHE, ROOT } from './paths.ts'
import type { Steps } from './steps.ts'

/** How much the unpacked image may add to its base. */
const LIMIT_MB = 162

const sizeMb = async (docker: DockerCli, name: string): Promise<number> =>
  Number(await docker(['image', 'inspect', '--format', '{{.Size}}', name])) / 1e6

const checkSize = async (docker: DockerCli, name: string, base: string): Promise<string> => {
  const above = ((await sizeMb(docker, name)) - (await sizeMb(docker, base))).toFixed(1)
  if (Number(above) <= LIMIT_MB) return `${above} MB above its base (at most ${LIMIT_MB})`
  throw new SetupError('not_ready', `build ${name}: ${above} MB above its base, over ${LIMIT_MB}`)
}

/**
 * Builds `serfnode` from this checkout unless it is up to date. On another architecture, `serfnode:arm64`
 * is built under an emulator.
 */
export const ensureImage = async (
  { docker, arch, steps }: { docker: DockerCli; arch: Arch; steps: Steps },
  signal: AbortSignal,
): Promise<{ name: string; base: string }> => {
  const foreign = arch === 'arm64' && process.arch !== 'arm64'
  const name = foreign ? 'serfnode:arm64' : 'serfnode'
  if (foreign) await ensureEmulator(steps, signal)
  const base = await ensureBase({ docker, arch, steps }, signal)
  const node = await steps.step('Node runtime', (note) =>
    fetchNodeRuntime({ root: ROOT, folder: CACHE, arch }, { note, signal }),
  )
  await steps.step('bundles of agent and CLI', () => bundle())
  const engine = connectDocker({ socketPath: docker.socket })
  const previous = await engine.inspectImage(name)
  // `upgrade` and `doctor` would find the image outdated, and the lab cannot fetch packages.
  const noCache =
    previous !== undefined &&
    Date.now() - (await readPackageDate(engine, previous)) > MAX_PACKAGE_AGE_MS / 2
  const build = { name, root: ROOT, base, arch, node, noCache }
  const { built, inputs } = await steps.step(`image ${name}`, (note) =>
    buildBaseImage(
      engine,
      { ...build, ...(foreign && { platform: 'linux/arm64' }) },
      { note, signal },
    ),
  )
  steps.print(built ? `     ${name}: ${await checkSize(docker, name, base)}` : '     unchanged')
  if (!foreign) await copySerf(docker, name, inputs)
  return { name, base }
}

/** Copies the Serf binary out of the image, for the tests that run a real one. */
const copySerf = async (docker: DockerCli, name: string, inputs: string): Promise<void> => {
  const folder = join(CACHE, 'serf')
  const stamp = join(folder, 'inputs')
  if ((await readFileIfExists(stamp)) === inputs) return
  await mkdir(folder, { recursive: true })
  const id = (await docker(['create', '--label', 'io.serfnode.helper=copy', name])).trim()
  try {
    // A test may be running the previous binary.
    await docker(['cp', `${id}:/usr/bin/serf`, join(folder, 'serf.new')])
    await rename(join(folder, 'serf.new'), join(folder, 'serf'))
  } finally {
    await docker(['rm', '--volumes', id])
  }
  await writeAtomic(stamp, inputs)
}
