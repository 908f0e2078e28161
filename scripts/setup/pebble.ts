// Provides Pebble, an ACME authority for tests. Its programs need only glibc 2.34, so they run outside the image.
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { DockerCli } from './docker.ts'
import { CACHE, ROOT } from './paths.ts'
import type { Steps } from './steps.ts'

export const PEBBLE_FOLDER = join(CACHE, 'pebble')

const IMAGE = 'serfnode-test-pebble'

export const ensurePebble = async (
  { docker, steps, base }: { docker: DockerCli; steps: Steps; base: string },
  signal: AbortSignal,
): Promise<void> => {
  if (existsSync(PEBBLE_FOLDER)) return
  await steps.step('Pebble of Debian 13', async () => {
    const [control, context] = [{ timeoutMs: 600_000, signal }, join(ROOT, 'test/support/pebble')]
    await docker(['build', '-t', IMAGE, '--build-arg', `BASE=${base}`, context], control)
    await mkdir(CACHE, { recursive: true })
    const folder = await mkdtemp(`${PEBBLE_FOLDER}-`)
    const id = (
      await docker(['create', '--label', 'io.serfnode.test=copy', IMAGE, 'pebble'])
    ).trim()
    try {
      for (const name of ['pebble', 'pebble-challtestsrv'])
        await docker(['cp', `${id}:/usr/bin/${name}`, folder], control)
      await rename(folder, PEBBLE_FOLDER)
    } finally {
      await rm(folder, { recursive: true, force: true })
      await docker(['rm', id])
    }
  })
}
