import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { CACHE, ROOT } from '../../scripts/setup/paths.ts'
import { buildBaseImage } from '../../src/cli/image/build-base-image.ts'
import { fetchNodeRuntime, LOCAL_ARCH } from '../../src/cli/image/node-runtime.ts'
import { connectDocker } from '../../src/drivers/docker/client.ts'
import { BASE } from './images.ts'

/** The version that users have, whose nodes this one takes over. */
const RELEASED = '8485c75ec0cf21b9ef853f38f202777357e59bd9'
const STEP_MS = 300_000

const SOURCES = `git archive ${RELEASED} | tar -x -C "$0"`
const BUNDLE = `import('./scripts/setup/bundle.ts').then(({ bundle }) => bundle())`

/** Builds the image of the released version, from its own sources, as `name`. */
export const makeReleasedImage = async (name: string): Promise<void> => {
  const root = await mkdtemp(join(tmpdir(), 'sntest-released-'))
  const run = (program: string, args: string[], cwd: string) =>
    promisify(execFile)(program, args, { cwd, timeout: STEP_MS })
  try {
    await run('bash', ['-o', 'pipefail', '-ec', SOURCES, root], ROOT)
    await symlink(join(ROOT, 'node_modules'), join(root, 'node_modules'))
    await run(process.execPath, ['--import', 'tsx', '-e', BUNDLE], root)
    // That version has no page.
    await mkdir(join(root, 'dist/page'))
    const signal = AbortSignal.timeout(STEP_MS)
    const control = { note: () => {}, signal }
    const arch = LOCAL_ARCH
    const node = await fetchNodeRuntime({ root, folder: CACHE, arch }, control)
    const docker = connectDocker({ socketPath: '/var/run/docker.sock' })
    await buildBaseImage(docker, { name, root, base: BASE, arch, node }, control)
  } finally {
    await rm(root, { recursive: true, force: true })
  }
}
