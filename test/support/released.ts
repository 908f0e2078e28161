import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { appendFile, mkdir, mkdtemp, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { findEngineHost } from '../../scripts/setup/engine-socket.ts'
import { CACHE, DIST, ROOT } from '../../scripts/setup/paths.ts'
import { connectDocker } from '../../src/drivers/docker/client.ts'
import { buildBaseImage } from '../../src/operations/base-image/build-base-image.ts'
import { PACKAGES_LABEL } from '../../src/operations/base-image/build-identity.ts'
import { fetchNodeRuntime, LOCAL_ARCH } from '../../src/operations/base-image/node-runtime.ts'
import { readPackageDate } from '../../src/operations/base-image/package-date.ts'
import { tryDocker } from './docker.ts'
import { BASE, IMAGE } from './images.ts'

const TABLE = readFileSync(join(ROOT, 'docs/internals/releases.md'), 'utf8')

/** The commit of each released version, the newest first. */
export const RELEASE_COMMITS = new Map(
  [...TABLE.matchAll(/^\| (\d.*?) \| `(\w+)` \|/gm)].map(([, version = '', commit = '']) => [
    version,
    commit,
  ]),
)

const commitOf = (version: string): string =>
  RELEASE_COMMITS.get(version) ?? assert.fail(`the table of releases has no ${version}`)

/** The commits that users run, by the formats that each one introduced. */
export const RELEASES = {
  nodes: commitOf('1.0.0 preview'),
  hosts: commitOf('1.0.0'),
  networks: commitOf('1.1.0'),
  routes: commitOf('1.9.4'),
  members: commitOf('1.18.0'),
}

export type Release = {
  /** The path of its command, which the hosts of a lab can read too. */
  cli: string
  remove(): Promise<void>
}

const STEP_MS = 300_000
const BUNDLE = `import('./scripts/setup/bundle.ts').then(({ bundle }) => bundle())`

const run = (program: string, args: string[], cwd: string) =>
  promisify(execFile)(program, args, { cwd, timeout: STEP_MS })

export const readReleasedFile = async (version: string, path: string): Promise<string> =>
  (await run('git', ['show', `${commitOf(version)}:${path}`], ROOT)).stdout

/** Builds the command and the image of a release from its own sources. */
export const buildRelease = async (commit: string, image: string): Promise<Release> => {
  const root = await mkdtemp(join(DIST, 'release-'))
  const remove = async (): Promise<void> => {
    await tryDocker(['rmi', '-f', image])
    await rm(root, { recursive: true, force: true })
  }
  try {
    const extract = `git archive ${commit} | tar -x -C "$0"`
    await run('bash', ['-o', 'pipefail', '-ec', extract, root], ROOT)
    await symlink(join(ROOT, 'node_modules'), join(root, 'node_modules'))
    await run(process.execPath, ['--import', 'tsx', '-e', BUNDLE], root)
    // The first release has no dashboard.
    await mkdir(join(root, 'dist/page'), { recursive: true })
    // 1.9.4 and older have no recipes.
    await mkdir(join(root, 'recipes'), { recursive: true })
    // Versions before 1.16.0 have no workflows.
    await mkdir(join(root, 'workflows'), { recursive: true })
    // 1.1.0 and older lack this file.
    await appendFile(join(root, 'dist/THIRD-PARTY-LICENSES'), '')
    const control = { note: () => {}, signal: AbortSignal.timeout(STEP_MS) }
    const arch = LOCAL_ARCH
    const node = await fetchNodeRuntime({ root, folder: CACHE, arch }, control)
    const socketPath = (await findEngineHost(process.env)).replace('unix://', '')
    const docker = connectDocker({ socketPath })
    // `upgrade` would refuse the current image for packages that are older than those installed now.
    const current = await docker.inspectImage(IMAGE)
    const date = new Date(current ? await readPackageDate(docker, current) : 0).toISOString()
    await appendFile(join(root, 'image/Dockerfile'), `\nLABEL ${PACKAGES_LABEL}=${date}\n`)
    await buildBaseImage(docker, { name: image, root, base: BASE, arch, node }, control)
    return { cli: join(root, 'dist/cli.cjs'), remove }
  } catch (error) {
    await remove()
    throw error
  }
}
