import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { fetchNodeRuntime } from '../../../src/operations/base-image/node-runtime.ts'

test('several commands can download Node.js at once, also over a damaged copy', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'serfnode-node-'))
  const { PATH } = process.env
  t.after(() => {
    Object.assign(process.env, { PATH })
    rmSync(root, { recursive: true })
  })
  const pack = `mkdir -p package/bin image; echo node >package/bin/node; touch package/LICENSE
    tar -czf node-linux-x64-24.0.0.tgz package`
  execFileSync('sh', ['-ec', pack], { cwd: root })
  const archive = join(root, 'node-linux-x64-24.0.0.tgz')
  const hash = `sha512-${createHash('sha512').update(readFileSync(archive)).digest('base64')}`
  const pin = { version: '24.0.0', integrity: { x64: hash, arm64: hash } }
  writeFileSync(join(root, 'image/node.json'), JSON.stringify(pin))
  // The last argument is the destination.
  const npm = `#!/bin/sh\nfor last; do :; done\ncp '${archive}' "$last"\n`
  writeFileSync(join(root, 'npm'), npm, { mode: 0o755 })
  process.env['PATH'] = `${root}:${PATH}`

  const folder = join(root, 'cache')
  const neighbour = join(folder, 'node-24.0.0-arm64')
  mkdirSync(neighbour, { recursive: true })
  const control = { note: () => {}, signal: t.signal }
  const download = () => fetchNodeRuntime({ root, folder, arch: 'x64' }, control)
  for (const { binary } of await Promise.all([download(), download(), download()]))
    assert.equal(readFileSync(binary, 'utf8'), 'node\n')
  rmSync(join(folder, 'node-24.0.0-x64/bin'), { recursive: true })
  assert.equal(readFileSync((await download()).binary, 'utf8'), 'node\n')
  assert.deepEqual(readdirSync(folder), ['node-24.0.0-arm64', 'node-24.0.0-x64'])
})
