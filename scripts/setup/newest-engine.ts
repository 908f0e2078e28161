// Provides the newest Docker that Debian packages, for hosts of the lab.
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { LOCAL_ARCH } from '../../src/operations/base-image/node-runtime.ts'
import { ENGINES } from '../../test/support/engines/engines.ts'
import { baseImageName, ensureDebian } from './base.ts'
import type { DockerCli } from './docker.ts'
import { CACHE, ROOT } from './paths.ts'
import { run } from './run.ts'
import type { Steps } from './steps.ts'

/** The `/usr` of a Debian unstable with Docker: the engine needs that release's libraries. */
export const NEWEST_ENGINE_USR = join(CACHE, 'newest-engine')

const IMAGE = 'serfnode-test-engine:docker-containerd'

export const ensureNewestEngine = async (
  { docker, steps }: { docker: DockerCli; steps: Steps },
  signal: AbortSignal,
): Promise<void> => {
  if (existsSync(NEWEST_ENGINE_USR)) return
  const { suite, packages } = ENGINES['docker-containerd']
  await ensureDebian(suite, { docker, arch: LOCAL_ARCH, steps }, signal)
  await steps.step(`Docker of Debian ${suite}`, async () => {
    const control = { timeoutMs: 600_000, signal }
    const args = [`BASE=${baseImageName(suite)}`, `PACKAGES=${packages.join(' ')}`]
    const flags = args.flatMap((arg) => ['--build-arg', arg])
    await docker(['build', '-t', IMAGE, ...flags, join(ROOT, 'test/support/engines')], control)
    await mkdir(CACHE, { recursive: true })
    const folder = await mkdtemp(`${NEWEST_ENGINE_USR}-`)
    const id = (await docker(['create', '--label', 'io.serfnode.test=copy', IMAGE])).trim()
    try {
      await docker(['export', '--output', join(folder, 'root.tar'), id], control)
      await run('tar', ['-xf', 'root.tar', 'usr'], { ...control, cwd: folder })
      await rename(join(folder, 'usr'), NEWEST_ENGINE_USR)
    } finally {
      await rm(folder, { recursive: true })
      await docker(['rm', id])
    }
  })
}
