// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readlink, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import {
  type DockerdConfig,
  findDockerdPid,
  startDockerd,
  stopDockerd,
} from '../../scripts/setup/dockerd.ts'
import { probeEngine } from '../../scripts/setup/engine-socket.ts'
import { systemPath } from '../../scripts/setup/system-path.ts'
import { untilEqual } from '../support/eventually.ts'

const { signal } = new AbortController()
const dockerd = systemPath()
  .split(':')
  .map((folder) => join(folder, 'dockerd'))
  .find((path) => existsSync(path))
const skip = process.getuid?.() !== 0 || dockerd === undefined ? 'needs root and dockerd' : false

describe('a dockerd started without a service manager', { skip }, () => {
  let folder = ''
  let config: DockerdConfig
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-engine-'))
    // In its own namespaces: a dockerd without a bridge deletes docker0, and it leaves mounts behind.
    await mkdir(join(folder, 'bin'))
    const wrapper = `#!/bin/sh\nexec unshare --net --mount ${dockerd} "$@"\n`
    await writeFile(join(folder, 'bin/dockerd'), wrapper, { mode: 0o755 })
    process.env['PATH'] = `${join(folder, 'bin')}:${process.env['PATH']}`
    const roots = ['--data-root', join(folder, 'data'), '--exec-root', join(folder, 'exec')]
    config = {
      socket: join(folder, 'docker.sock'),
      folder: join(folder, 'run'),
      args: [...roots, '--bridge', 'none', '--iptables=false', '--ip-forward=false'],
    }
  })
  after(async () => {
    await stopDockerd(config)
    await rm(folder, { recursive: true, force: true })
  })

  test('answers, is recognized as ours, and is not started twice', async () => {
    await startDockerd(config, signal)
    assert.deepEqual(await probeEngine(config.socket), { type: 'ready' })
    const pid = await findDockerdPid(config)
    assert.ok(pid)
    const networks = await Promise.all(
      [pid, process.pid].map((id) => readlink(`/proc/${id}/ns/net`)),
    )
    assert.notEqual(networks[0], networks[1], 'it leaves the network of this machine alone')
    await startDockerd(config, signal)
    assert.equal(await findDockerdPid(config), pid)
  })

  test('stops and leaves no pid file', async () => {
    const pid = await findDockerdPid(config)
    assert.equal(await stopDockerd(config), true)
    assert.ok(pid)
    // The socket may stay open for a moment.
    await untilEqual(() => probeEngine(config.socket), { type: 'absent' })
    assert.equal(existsSync(config.folder), false)
    assert.equal(await stopDockerd(config), false)
  })

  test('is not confused with a process that reuses its pid', async () => {
    const other = spawn('sleep', ['60'])
    try {
      await mkdir(config.folder)
      await writeFile(join(config.folder, 'dockerd.pid'), String(other.pid))
      assert.equal(await findDockerdPid(config), undefined)
      assert.equal(await stopDockerd(config), false)
      assert.equal(other.exitCode, null)
    } finally {
      other.kill()
    }
  })

  test('shows the end of its log when it fails to start', async () => {
    const bad = { ...config, folder: join(folder, 'bad'), args: ['--no-such-option'] }
    await assert.rejects(startDockerd(bad, signal), /unknown flag: --no-such-option/)
  })
})
