// @test tier=fast long

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import {
  appendFile,
  cp,
  mkdir,
  mkdtemp,
  readFile,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { ROOT } from '../../scripts/setup/paths.ts'

const COPIED = ['bin', 'package.json', 'scripts', 'src', 'templates']

describe('the CLI of a checkout', () => {
  let root = ''

  const run = async (...args: string[]) =>
    promisify(execFile)(process.execPath, args, { cwd: root, timeout: 60_000 })
  const serfnode = async (...args: string[]) => (await run('bin/serfnode.mjs', ...args)).stdout
  const bundledMs = async () => (await stat(join(root, 'dist/cli.cjs'))).mtimeMs

  before(async () => {
    root = await mkdtemp(join(tmpdir(), 'sntest-checkout-'))
    for (const name of COPIED) await cp(join(ROOT, name), join(root, name), { recursive: true })
  })
  after(() => rm(root, { recursive: true, force: true }))

  test('without dependencies installs, prints its version, and says what is missing', async () => {
    const { stderr } = await run('scripts/prepare.mjs')
    assert.match(stderr, /dist\/ is not built.*`npm ci`/)
    const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'))
    assert.equal(await serfnode('--version'), `${version}\n`)
    await assert.rejects(
      serfnode('version'),
      /serfnode: its dependencies are missing; run `npm ci`/,
    )
  })

  test('is bundled at its first call, and again only after a change', async () => {
    await symlink(join(ROOT, 'node_modules'), join(root, 'node_modules'))
    assert.match(await serfnode('version'), /^serfnode /)
    const first = await bundledMs()
    await serfnode('version')
    assert.equal(await bundledMs(), first)

    await appendFile(join(root, 'src/cli/commands/version.ts'), "\nconsole.log('changed')\n")
    assert.match(await serfnode('version'), /^changed\n/)
  })

  test('gets the variables whose names a shell cannot have, although it starts in one', async () => {
    const variables = { 'discovery.type': 'single\nnode=é', '1st': '' }
    const services = { search: { image: 'search', environment: Object.keys(variables) } }
    await writeFile(join(root, 'compose.yaml'), JSON.stringify({ services }))
    const { stdout } = await promisify(execFile)(
      join(root, 'bin/serfnode.mjs'),
      ['config', '--format', 'json'],
      { cwd: root, env: { ...process.env, ...variables }, timeout: 60_000 },
    )
    assert.deepEqual(JSON.parse(stdout).services.search.environment, variables)
  })

  test("is bundled whatever the current folder's tsconfig.json says", async () => {
    const cwd = join(root, 'app')
    await mkdir(cwd)
    await writeFile(join(cwd, 'other.js'), '')
    for (const text of [
      '{ "compilerOptions": { "paths": { "esbuild": ["./other.js"] } } }',
      '{ "',
    ]) {
      await writeFile(join(cwd, 'tsconfig.json'), text)
      await rm(join(root, 'dist/sources.json'))
      const { stdout } = await promisify(execFile)(join(root, 'bin/serfnode.mjs'), ['version'], {
        cwd,
      })
      assert.match(stdout, /^serfnode /m)
    }
  })

  test('says in one sentence that the current folder was deleted', async () => {
    const line = 'mkdir gone; cd gone; rmdir ../gone; "$0/bin/serfnode.mjs" version'
    await assert.rejects(promisify(execFile)('sh', ['-c', line, root], { cwd: root }), {
      stderr: /serfnode: the current folder is gone .*; change to another one\n$/,
    })
  })

  test('runs no cached code of a bundle of the same length, and survives a damaged cache', async () => {
    const file = join(root, 'src/cli/commands/version.ts')
    await writeFile(file, (await readFile(file, 'utf8')).replace("'changed'", "'altered'"))
    assert.match(await serfnode('version'), /^altered\n/)
    const cache = join(root, 'dist/cli.cache')
    await writeFile(cache, (await readFile(cache)).subarray(1_000))
    assert.match(await serfnode('version'), /^altered\n/)
  })

  test('bundles a changed agent too, since it builds the image from it', async () => {
    await appendFile(join(root, 'src/agent/main.ts'), "\nconsole.log('a changed agent')\n")
    await serfnode('version')
    assert.ok(
      (await readFile(join(root, 'dist/agent.bundle.cjs'), 'utf8')).includes('a changed agent'),
    )
  })

  test('is not bundled again after a full build', async () => {
    const bundle = "import('./scripts/setup/bundle.ts').then(({ bundle }) => bundle())"
    await run('--import', 'tsx', '-e', bundle)
    const built = await bundledMs()
    await serfnode('version')
    assert.equal(await bundledMs(), built)
  })

  test('has the version in package.json', async () => {
    const manifest = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'))
    await writeFile(join(root, 'package.json'), JSON.stringify({ ...manifest, version: '9.9.9' }))
    assert.equal(await serfnode('--version'), '9.9.9\n')
    assert.match(await serfnode('version'), /^serfnode 9\.9\.9$/m)
  })
})
