// @test tier=slow needs=docker alone

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { VERSION } from '../../../src/lib/version.ts'
import { readBuildIdentity } from '../../../src/operations/base-image/build-identity.ts'
import { clusterLogs, docker, sweep, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { FROM_CLONE, FROM_URL, REPOSITORY } from '../../support/install-lines.ts'

const CLUSTER = 'sntest-package'
const NODE = 'sntest-package-node'
const NODE_FLAGS = `--label ${TEST_LABEL}=${CLUSTER} --cluster ${CLUSTER}`
const INSTALLED = 'global/lib/node_modules/serfnode'
const STEP_MS = 600_000
/** Holds the image of the other tests while this one removes the tag `serfnode`. */
const BACKUP_TAG = 'sntest-package-kept'

const HANDLER = `import type { Handlers } from 'serfnode'
export default { 'query:last'(event) { return event.text } } satisfies Handlers`

describe('the npm package', () => {
  let folder = ''

  const shell = (line: string, cwd = '.', env: NodeJS.ProcessEnv = {}) =>
    promisify(execFile)('bash', ['-ec', line, join(folder, 'repository')], {
      cwd: resolve(folder, cwd),
      env: {
        ...process.env,
        npm_config_prefix: join(folder, 'global'),
        PATH: [join(folder, 'global/bin'), process.env['PATH']].join(delimiter),
        npm_config_prefer_offline: 'true',
        npm_config_audit: 'false',
        ...env,
      },
      timeout: STEP_MS,
      maxBuffer: 64 * 1024 * 1024,
    })
  /** The command runs, and is the same build as this checkout, licences included. */
  const assertInstalled = async (): Promise<void> => {
    const { stdout } = await shell('global/bin/serfnode version --json')
    assert.equal(JSON.parse(stdout).serfnode, VERSION)
    const installed = await readBuildIdentity(join(folder, INSTALLED))
    assert.deepEqual(installed, await readBuildIdentity(ROOT))
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-package-'))
    await docker('tag', 'serfnode', BACKUP_TAG)
    await shell(REPOSITORY, ROOT)
  })
  after(async () => {
    sweep(CLUSTER)
    await docker('tag', BACKUP_TAG, 'serfnode')
    await docker('rmi', BACKUP_TAG)
    await tryDocker(['rmi', NODE])
    await rm(folder, { recursive: true, force: true })
  })

  test("is installed from a fresh clone by the README's line, and needs the clone no longer", async () => {
    await shell('git clone -q repository clone')
    await shell(FROM_CLONE, 'clone')
    assert.equal((await shell('git status --porcelain', 'clone')).stdout, '')
    await rm(join(folder, 'clone'), { recursive: true })
    await assertInstalled()
  })

  test("is installed from a git URL by the README's line, over an earlier installation", async () => {
    await writeFile(join(folder, INSTALLED, 'image/Dockerfile'), 'of another build')
    await shell(FROM_URL, '.', { URL: `file://${folder}/repository`, TMPDIR: folder })
    await assertInstalled()
  })

  test('refuses the global install from git that would leave a dead link', async () => {
    await assert.rejects(
      shell('npm install -g --prefix other "git+file://$0"'),
      /Run `npm pack` with that URL/,
    )
  })

  test('says why it cannot build the missing image', async () => {
    await docker('rmi', 'serfnode')
    const offline = { npm_config_offline: 'true', npm_config_cache: join(folder, 'empty-cache') }
    await assert.rejects(
      shell(`serfnode run serfnode ${NODE_FLAGS}`, '.', offline),
      /error: build the image serfnode: download Node\.js .*ENOTCACHED.*npm ping/s,
    )
  })

  test('builds the missing image and starts a node', async () => {
    const { stderr } = await shell(`serfnode run serfnode ${NODE_FLAGS}`)
    assert.match(stderr, /has no image serfnode yet/)
    assert.match(stderr, /Step \d+\/\d+/)
  })

  test("as a project's dependency can be imported, and builds a node that joins", async () => {
    await mkdir(join(folder, 'app'))
    // The README's line has left this file.
    await shell(
      'npm install --silent -D ../tmp.*/serfnode-*.tgz esbuild typescript @types/node',
      'app',
    )
    const program = "import('serfnode').then(({ connect }) => console.log(typeof connect))"
    assert.equal((await shell(`node -e "${program}"`, 'app')).stdout, 'function\n')

    await shell('npx serfnode init project', 'app')
    await writeFile(join(folder, 'app/project/handlers/typed.ts'), HANDLER)
    const { stderr } = await shell(`npx serfnode build project -t ${NODE}`, 'app')
    assert.doesNotMatch(stderr, /warning/)
    await shell(`npx serfnode run ${NODE} --name ${NODE} ${NODE_FLAGS}`, 'app')
    await eventually(async () => {
      const { stdout } = await shell(`serfnode members --node ${NODE} --json`)
      const alive = JSON.parse(stdout).filter(
        ({ status }: { status: string }) => status === 'alive',
      )
      assert.equal(alive.length, 2, clusterLogs(CLUSTER))
    })
  })
})
