// @test tier=fast needs=none

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { VERSION } from '../src/lib/version.ts'
import { isNewerVersion } from '../src/operations/base-image/build-identity.ts'
import { ROOT } from './support/docs.ts'
import { RELEASE_COMMITS } from './support/released.ts'

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')

test("the changelog has a heading for the package's version, and then for each earlier release", () => {
  const headings = read('CHANGELOG.md').match(/(?<=^## )\d.*/gm)
  assert.deepEqual(headings, [VERSION, ...RELEASE_COMMITS.keys()])
})

test("the package's version has no suffix, and is higher than that of each earlier release", () => {
  assert.match(VERSION, /^\d+\.\d+\.\d+$/)
  for (const earlier of RELEASE_COMMITS.keys()) assert.ok(isNewerVersion(VERSION, earlier), earlier)
})

test('in the docs and the sources, only the table of releases names their commits', () => {
  const patterns = [...RELEASE_COMMITS.values()].flatMap((commit) => ['-e', commit.slice(0, 7)])
  const files = execFileSync(
    'grep',
    ['-rl', ...patterns, 'README.md', 'CHANGELOG.md', 'docs', 'src'],
    { cwd: ROOT, encoding: 'utf8' },
  )
  assert.equal(files, 'docs/internals/releases.md\n')
})
