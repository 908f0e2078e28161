import assert from 'node:assert/strict'
import { chmodSync, statSync } from 'node:fs'
import { test } from 'node:test'
import { runProbe } from '../../../src/runtime/mounts/probe/run-probe.ts'
import { scanPath } from '../../../src/runtime/mounts/probe/scan-path.ts'
import { makeFolder, put } from '../../operations/mounts/folder-host.ts'

const probe = (...args: string[]) => [...runProbe(args)].map((line) => JSON.parse(line))

test('the probe answers each of its arguments in order, and reads only JSON files', (t) => {
  const root = makeFolder(t)
  put(`${root}/note.json`, '{}')
  put(`${root}/note.json.new`, '{')
  assert.deepEqual(probe('node', `read:${root}`, `hash:${root}`, 'mounts:ended'), [
    ['{}'],
    scanPath(root, true),
    {},
  ])
})

test('the probe says whether others than root have access to a folder', (t) => {
  const root = makeFolder(t)
  const isOpen = statSync(root).uid !== 0
  assert.deepEqual(probe(`scan:${root}`), [{ type: 'folder', hasContent: false, isOpen }])
  chmodSync(root, 0o750)
  assert.equal(probe(`scan:${root}`)[0].isOpen, true)
})
