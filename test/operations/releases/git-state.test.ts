import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { readGitState } from '../../../src/operations/releases/git-state.ts'

const createFolder = (t: TestContext) => {
  const path = mkdtempSync(join(tmpdir(), 'git-state-'))
  t.after(() => rmSync(path, { recursive: true }))
  const env = { PATH: process.env['PATH'], HOME: path, GIT_CEILING_DIRECTORIES: tmpdir() }
  return {
    path,
    git: (line: string) =>
      execFileSync('git', line.split(' '), { cwd: path, env, stdio: 'pipe' }).toString().trim(),
    read: (PATH = env.PATH, timeoutMs = 60_000) =>
      readGitState(path, { env: { ...env, PATH }, signal: t.signal }, timeoutMs),
  }
}

describe("the git state of a project's folder", () => {
  test('begins with the first commit, and is dirty with a file that is not committed', async (t) => {
    const { path, git, read } = createFolder(t)
    assert.equal(await read(), undefined)
    git('init')
    assert.equal(await read(), undefined)
    git('-c user.name=ann -c user.email=ann@example.com commit --allow-empty -m first')
    const commit = git('rev-parse HEAD')
    assert.deepEqual(await read(), { commit, dirty: false })
    writeFileSync(join(path, 'compose.yaml'), '')
    assert.deepEqual(await read(), { commit, dirty: true })
  })

  test('is unknown without git, and if git hangs', async (t) => {
    const { path, read } = createFolder(t)
    assert.equal(await read(path), undefined)
    writeFileSync(join(path, 'git'), '#!/bin/sh\nexec /bin/sleep 3600', { mode: 0o755 })
    assert.equal(await read(path, 100), undefined)
  })
})
