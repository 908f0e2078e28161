import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { compileProgram } from '../support/compile-program.ts'

/** A network of its own, in which port 53 is free, and an empty /run. */
const SET_UP = 'ip link set lo up; mount -t tmpfs none /run; exec "$@"'
const ISOLATED = ['-rnm', '--pid', '--fork', '--kill-child', 'sh', '-ec', SET_UP, 'sh']
const skip =
  spawnSync('unshare', [...ISOLATED, 'perl', '-v']).status !== 0 && 'needs unshare, ip and perl'

test('forward-dns answers each query, whatever damaged packets it gets', { skip }, async (t) => {
  const fuzzer = await compileProgram('test/image/forward-dns-fuzzer.ts')
  const command = [...ISOLATED, process.execPath, fuzzer]
  const { stderr } = await promisify(execFile)('unshare', command, { signal: t.signal })
  assert.equal(stderr, '')
})
