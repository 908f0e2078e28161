import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { makeSocketFolder } from '../../src/lib/socket-folder.ts'

const MACOS_SOCKET_BYTES = 103

test('a socket is in the temporary folder only if ssh on macOS can use it there', async (t) => {
  const root = mkdtempSync('/tmp/sntest-')
  t.after(() => rmSync(root, { recursive: true }))
  const parentFor = async (base: string): Promise<string> => {
    mkdirSync(base)
    const folder = await makeSocketFolder(base)
    rmSync(folder, { recursive: true })
    assert.ok(Buffer.byteLength(`${folder}/agent.${'x'.repeat(16)}`) <= MACOS_SOCKET_BYTES)
    return dirname(folder)
  }
  const ofLength = (length: number, letter = 'a') => `${root}/`.padEnd(length, letter)
  assert.equal(await parentFor(ofLength(60)), ofLength(60))
  for (const base of [ofLength(61), ofLength(60, 'é'), join(root, 'a b'), join(root, '%h')])
    assert.equal(await parentFor(base), '/tmp', base)
})
