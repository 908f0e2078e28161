import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, test } from 'node:test'
import {
  readBuildIdentity,
  supersedesBuild,
} from '../../../src/operations/base-image/build-identity.ts'
import { isNewerVersion } from '../../../src/spec/versions/version-floor.ts'

const INPUTS = [
  'LICENSE',
  'dist/THIRD-PARTY-LICENSES',
  'dist/agent.bundle.cjs',
  'dist/page/main.js',
  'image/Dockerfile',
  'image/node.json',
  'image/rootfs/me',
  'recipes/postgres/compose.yaml',
  'templates/Dockerfile',
  'workflows/github.yml',
]

/** Of an installation in a new folder. */
const identityWith = async (changes: Record<string, string> = {}, mode = 0o644) => {
  const root = await mkdtemp(join(tmpdir(), 'sntest-build-'))
  const inputs = Object.fromEntries(INPUTS.map((name) => [name, '1']))
  try {
    for (const [name, text] of Object.entries({
      'package.json': '{"version":"2.0.0"}',
      ...inputs,
      ...changes,
    })) {
      await mkdir(dirname(join(root, name)), { recursive: true })
      await writeFile(join(root, name), text, { mode })
    }
    return await readBuildIdentity(root)
  } finally {
    await rm(root, { recursive: true })
  }
}

describe('a build', () => {
  test("is the same in another folder, with other modes, and beside a machine's own files", async () => {
    const local = { 'dist/cli.cache': '2', 'dist/sources.json': '2', 'templates/.DS_Store': '2' }
    assert.deepEqual(await identityWith(local, 0o700), await identityWith())
  })

  test('supersedes one of its version only if a file of the image differs', async () => {
    const existing = await identityWith()
    assert.equal(supersedesBuild(await identityWith(), existing), false)
    for (const name of INPUTS)
      assert.ok(supersedesBuild(await identityWith({ [name]: '2' }), existing), name)
  })

  test('supersedes an older version, and never a newer one', () => {
    const build = { version: '1.9.0', content: 'a' }
    assert.equal(supersedesBuild(build, { version: '1.1.0' }), true)
    assert.equal(supersedesBuild(build, { version: '1.10.0', content: 'b' }), false)
  })

  test('by hand is neither newer nor older than a release', () => {
    assert.equal(isNewerVersion('dev', '1.2.0'), false)
    assert.equal(isNewerVersion('1.2.0', 'dev'), false)
  })
})
