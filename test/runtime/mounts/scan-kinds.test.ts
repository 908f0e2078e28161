import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdirSync, statSync, symlinkSync } from 'node:fs'
import { test } from 'node:test'
import { MISSING, scanPath } from '../../../src/runtime/mounts/probe/scan-path.ts'
import { makeFolder, put } from '../../operations/mounts/folder-host.ts'

test('a path that is absent or below a file is missing, but one that cannot be read has content', (t) => {
  const root = makeFolder(t)
  put(`${root}/file`, '')
  for (const name of ['absent', 'file/below'])
    assert.deepEqual(scanPath(`${root}/${name}`, true), { type: 'missing', hasContent: false })
  symlinkSync('loop', `${root}/loop`)
  const { type, hasContent, error } = scanPath(`${root}/loop`, true)
  assert.deepEqual([type, hasContent], ['other', true])
  assert.match(error!, /ELOOP/)
})

test('a folder with a part that cannot be read is not taken for empty or missing', (t) => {
  const root = makeFolder(t)
  mkdirSync(`${root}/${'a'.repeat(200)}`)
  // The folder's own path is within the system's limit, and that of its part is not.
  const scan = scanPath(`${root}${'/.'.repeat(2_000)}`, true)
  assert.notDeepEqual(scan, MISSING)
  assert.deepEqual([scan.type, scan.hasContent, scan.hash], ['folder', true, undefined])
  assert.match(scan.error!, /ENAMETOOLONG/)
})

test('a scan has the kind of a path, and sizes only on request and not for a pipe', (t) => {
  const root = makeFolder(t)
  put(`${root}/x/sub/.keep`, 'four')
  symlinkSync('sub', `${root}/x/link`)
  execFileSync('mkfifo', [`${root}/pipe`])
  assert.deepEqual(scanPath(`${root}/x/sub/.keep`, false), { type: 'file', hasContent: true })
  assert.deepEqual(scanPath(`${root}/pipe`, true), { type: 'other', hasContent: true })
  const { hash: _, ...rest } = scanPath(`${root}/x`, true)
  assert.deepEqual(rest, { type: 'folder', hasContent: true, bytes: 4, files: 2 })
})

test('the hash of a folder that not everyone may read has its owner, as on hosts of every version', (t) => {
  const root = makeFolder(t)
  const { uid, gid } = statSync(root)
  const expected = createHash('sha256').update(`\0${0o40700} ${uid}:${gid}\0`).digest('hex')
  assert.equal(scanPath(root, true).hash, expected.slice(0, 32))
})
