// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, up } from '../../support/lab/shop.ts'

const KEY_FILE = '/srv/shop/key'
const KEY = '/run/secrets/key'
const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }

const SOURCES = {
  secrets: { key: { file: './key' }, certs: { file: './certs' } },
  configs: { motd: { content: 'hello' }, greet: { file: './greet' } },
}

/** One replica of each on each host. */
const SPREAD = {
  plain: { ...idle, secrets: ['key'], deploy: { replicas: 2 } },
  locked: { ...idle, read_only: true, secrets: ['key'], deploy: { replicas: 2 } },
}

const COVERED = {
  ...idle,
  tmpfs: ['/run'],
  volumes: ['data:/data', '/srv/shop/site:/site'],
  secrets: [{ source: 'key', uid: '7', gid: '8', mode: '0440' }, 'certs'],
  configs: [
    { source: 'motd', target: '/data/motd' },
    { source: 'greet', target: '/site/greet' },
  ],
}

describe('the configs and secrets of services', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const inCovered = (...command: string[]) => h1.docker('exec', 'shop-covered-1', ...command)
  const lines = (text: string): string[] => text.split('\n').filter(Boolean).sort()
  const spreadOn = async (host: LabHost): Promise<string[]> =>
    lines(await host.docker('ps', '-q', '-f', 'name=shop-plain', '-f', 'name=shop-locked'))
  const keysOn = async (host: LabHost): Promise<string[]> =>
    Promise.all((await spreadOn(host)).map((id) => host.docker('exec', id, 'cat', KEY)))
  const allKeys = async (): Promise<string[]> => [...(await keysOn(h1)), ...(await keysOn(h2))]
  const fileVolumes = async (host: LabHost): Promise<string[]> =>
    lines(await host.docker('volume', 'ls', '-q', '-f', 'name=serfnode-files-'))
  const compose = (...argv: string[]) => run(h1, 'compose', '-f', SHOP_FILE, ...argv)

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await h1.write(KEY_FILE, 'one')
    await h1.write('/srv/shop/certs/ca/root.pem', 'root')
    await h1.write('/srv/shop/greet', '#!/bin/sh\necho greetings')
    await h1.exec(['chmod', '+x', '/srv/shop/greet'])
    await up(h1, { ...SOURCES, services: { covered: COVERED }, volumes: { data: {} } })
  })
  after(() => lab?.close())

  test('are visible below a tmpfs, with their owner and mode', async () => {
    assert.equal(await inCovered('cat', KEY), 'one')
    assert.equal(await inCovered('stat', '-c', '%u:%g %a', KEY), '7:8 440')
  })

  test('can be a folder or a script', async () => {
    assert.equal(await inCovered('cat', '/run/secrets/certs/ca/root.pem'), 'root')
    assert.equal(await inCovered('/site/greet'), 'greetings')
  })

  test('are not written into the volume or the bind mount around them', async () => {
    assert.equal(await inCovered('cat', '/data/motd'), 'hello')
    const volume = await h1.docker('volume', 'inspect', '-f', '{{.Mountpoint}}', 'shop_data')
    assert.equal(await h1.exec(['cat', `${volume}/motd`, '/srv/shop/site/greet']), '')
  })

  test('survive a prune of volumes and a restart of the container', async () => {
    await h1.docker('volume', 'prune', '-f')
    await h1.docker('restart', 'shop-covered-1')
    assert.equal(await inCovered('cat', KEY), 'one')
  })

  test('reach a one-off container, and go with it', async () => {
    const before = await fileVolumes(h1)
    assert.equal(await compose('run', '--rm', '-T', 'covered', 'cat', KEY), 'one')
    await untilEqual(() => fileVolumes(h1), before)
  })

  test('reach read-only replicas on every host', async () => {
    await joinHosts(h1, [h2])
    await h1.write(SHOP_FILE, JSON.stringify({ ...SOURCES, services: SPREAD }))
    await run(h1, 'up', '-f', SHOP_FILE, '--remove-orphans')
    assert.deepEqual(
      [await keysOn(h1), await keysOn(h2)],
      [
        ['one', 'one'],
        ['one', 'one'],
      ],
    )
    const [locked = ''] = lines(await h2.docker('ps', '-q', '-f', 'name=shop-locked'))
    const write = await h2.tryExec(['docker', 'exec', locked, 'sh', '-c', `echo >${KEY}`])
    assert.match(write.stderr, /Read-only file system/)
  })

  test('are read again by restart, which keeps the containers', async () => {
    const before = [await spreadOn(h1), await spreadOn(h2)]
    await h1.write(KEY_FILE, 'two')
    await run(h1, 'restart', '-f', SHOP_FILE)
    assert.deepEqual(await allKeys(), ['two', 'two', 'two', 'two'])
    assert.deepEqual([await spreadOn(h1), await spreadOn(h2)], before)
  })

  test('are read again by start', async () => {
    await compose('stop')
    await h1.write(KEY_FILE, 'three')
    await compose('start')
    assert.deepEqual(await allKeys(), ['three', 'three', 'three', 'three'])
  })

  test('move with their replicas in the new content, and leave the old host', async () => {
    assert.equal((await fileVolumes(h2)).length, 1)
    await run(h1, 'host', 'drain', 'h2')
    await untilEqual(() => keysOn(h1), ['three', 'three', 'three', 'three'])
    await untilEqual(() => fileVolumes(h2), [])
  })

  test('stay those of the old version in a replica that crashes during an update', async () => {
    const old = await h1.docker('ps', '-q', '-f', 'name=shop-plain-1')
    const healthcheck = { test: 'false', start_period: '1h' }
    const services = { ...SPREAD, plain: { ...SPREAD.plain, healthcheck } }
    await h1.write(KEY_FILE, 'four')
    await h1.write(SHOP_FILE, JSON.stringify({ ...SOURCES, services }))
    const update = await spawnCommand(h1, ['up', '-f', SHOP_FILE, 'plain'], {})
    try {
      await untilMatch(() => h1.docker('ps', '-f', 'name=shop-plain-1'), /health: starting/)
      await h1.docker('exec', old, 'touch', '/dev/shm/first-run')
      await h1.docker('kill', old)
      const readAfterRestart = `test ! -e /dev/shm/first-run && cat ${KEY}`
      await untilEqual(() => h1.docker('exec', old, 'sh', '-c', readAfterRestart), 'three')
    } finally {
      update.kill()
    }
  })

  test('leave nothing behind after down', async () => {
    await run(h1, 'down', '-f', SHOP_FILE)
    assert.deepEqual([await fileVolumes(h1), await fileVolumes(h2)], [[], []])
  })

  test('are removed by gc on a host whose node cannot do it', async () => {
    await h2.docker('kill', 'serfnode-host')
    await h2.docker('volume', 'create', 'serfnode-files-0123456789abcdef')
    await run(h2, 'gc')
    assert.deepEqual(await fileVolumes(h2), [])
  })
})
