// @test tier=slow needs=docker alone

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { clusterLogs, docker, sweep, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'

const CLUSTER = 'sntest-package'
const LABEL = `--label ${TEST_LABEL}=${CLUSTER}`
const STEP_MS = 600_000
/** Holds the image of the other tests while this one removes the tag `serfnode`. */
const BACKUP_TAG = 'sntest-package-kept'

/** Creates a git repository of this checkout, including uncommitted files, for npm to install from. */
const REPOSITORY = `
git ls-files -coz --exclude-standard | while IFS= read -r -d '' file; do
  if [ -f "$file" ]; then printf '%s\\0' "$file"; fi
done | tar -c --null -T - | tar -x -C "$0"
cd "$0"
git init -q
git add -A
git -c user.name=test -c user.email=test@localhost commit -qm all`

const HANDLER = `import type { Handlers } from 'serfnode'
export default { 'query:last'(event) { return event.text } } satisfies Handlers`

describe('the npm package', () => {
  let folder = ''

  const shell = (line: string, cwd = folder, path = process.env['PATH']) =>
    promisify(execFile)('bash', ['-ec', line, folder], {
      cwd,
      env: { ...process.env, PATH: path },
      timeout: STEP_MS,
      maxBuffer: 64 * 1024 * 1024,
    })
  const emptyFolder = async (name: string): Promise<string> => {
    await mkdir(join(folder, name))
    return join(folder, name)
  }
  const assertImportable = async (cwd: string) => {
    const program = "import('serfnode').then(({ connect }) => console.log(typeof connect))"
    assert.equal((await shell(`node -e "${program}"`, cwd)).stdout, 'function\n')
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-package-'))
    await docker('tag', 'serfnode', BACKUP_TAG)
  })
  after(async () => {
    sweep(CLUSTER)
    await docker('tag', BACKUP_TAG, 'serfnode')
    await docker('rmi', BACKUP_TAG)
    await tryDocker(['rmi', 'sntest-package-node'])
    await rm(folder, { recursive: true, force: true })
  })

  test('installed from a tarball builds the missing image and starts a node', async () => {
    await docker('rmi', 'serfnode')
    await shell(`npm pack --silent --pack-destination "$0"`, ROOT)
    const cwd = await emptyFolder('packed')
    await shell('npm install --silent ../serfnode-*.tgz', cwd)
    const { stderr } = await shell(`npx serfnode run serfnode ${LABEL} --cluster ${CLUSTER}`, cwd)
    assert.match(stderr, /has no image serfnode yet/)
    assert.match(stderr, /Step \d+\/\d+/)
    await assertImportable(cwd)
  })

  test('installed from git builds a project whose node joins', async () => {
    await emptyFolder('repository')
    await shell(REPOSITORY.replaceAll('"$0"', '"$0/repository"'), ROOT)
    const cwd = await emptyFolder('from-git')
    await shell(`npm install --silent "git+file://$0/repository"`, cwd)
    await shell('npx serfnode init project', cwd)
    await shell('npm install --silent -D esbuild typescript @types/node', cwd)
    await writeFile(join(cwd, 'project/handlers/typed.ts'), HANDLER)
    const { stderr } = await shell('npx serfnode build project -t sntest-package-node', cwd)
    assert.doesNotMatch(stderr, /warning/)
    await shell(`npx serfnode run sntest-package-node ${LABEL} --cluster ${CLUSTER}`, cwd)
    await assertImportable(cwd)
  })

  test('installed globally lists both nodes', async () => {
    await shell(`npm install --silent -g --prefix "$0/machine" "$0"/serfnode-*.tgz`)
    const path = [join(folder, 'machine/bin'), process.env['PATH']].join(delimiter)
    const [node = ''] = (
      await docker('ps', '--filter', `label=${TEST_LABEL}=${CLUSTER}`, '--format', '{{.Names}}')
    ).split('\n')
    await eventually(async () => {
      const { stdout } = await shell(`serfnode members --node ${node} --json`, folder, path)
      const alive = JSON.parse(stdout).filter(
        ({ status }: { status: string }) => status === 'alive',
      )
      assert.equal(alive.length, 2, clusterLogs(CLUSTER))
    })
  })
})
