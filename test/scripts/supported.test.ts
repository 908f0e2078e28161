import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'

const { engines } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))

/** Runs a script in a Node.js that reports this platform and version. */
const runAs = (platform: string, version: string, script: string) => {
  const claim = `Object.defineProperty(process, 'platform', { value: '${platform}' })
    Object.defineProperty(process.versions, 'node', { value: '${version}' })`
  const args = ['--import', `data:text/javascript,${encodeURIComponent(claim)}`, script, '-V']
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' })
  return [status, stderr]
}

describe('the platforms', () => {
  test('native Windows gets one sentence from the installation, the scripts and the command', () => {
    for (const script of ['scripts/prepare.mjs', 'scripts/with-deps.mjs', 'bin/serfnode.mjs'])
      assert.deepEqual(runAs('win32', '24.0.0', script), [
        1,
        'serfnode: native Windows is not supported, so install and run Serfnode inside WSL\n',
      ])
  })

  test('the command accepts the versions of Node.js that `engines` names, and no older one', () => {
    assert.equal(engines.node, '>=20.6')
    for (const version of ['20.6.0', '22.0.0'])
      assert.deepEqual(runAs('darwin', version, 'bin/serfnode.mjs'), [0, ''])
    for (const version of ['20.5.1', '18.20.0'])
      assert.deepEqual(runAs('linux', version, 'bin/serfnode.mjs'), [
        1,
        `serfnode: Node.js 20.6 or newer is needed, this is ${version}\n`,
      ])
  })

  test("Git's default on Windows converts no file, and the test data with CRLF keeps it", () => {
    const git = (...args: string[]) =>
      execFileSync('git', args, { cwd: ROOT, encoding: 'utf8', maxBuffer: 1 << 26 })
    const checkOut = ['-c', 'core.autocrlf=true', 'cat-file', '--filters']
    assert.doesNotMatch(git(...checkOut, 'HEAD:image/rootfs/usr/lib/serfnode/entry'), /\r/)
    const files = git('ls-files', '--eol').trimEnd().split('\n')
    const isSafe = /^i\/(lf|none|-text) .* attr\/text=auto eol=lf|attr\/-text/
    assert.deepEqual(
      files.filter((line) => !isSafe.test(line)),
      [],
    )
  })
})
