// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE, SOCKET } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import { cloneDisk, damageStateFiles } from '../../support/lab/disks.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  fetchShop,
  replicasOn,
  run,
  SHOP_FILE,
  serving,
  untilSettled,
  up,
} from '../../support/lab/shop.ts'

const SHOP = {
  services: {
    db: { ...serving('db'), volumes: ['data:/data'], ports: ['8080:80'] },
    idle: serving('idle'),
  },
  volumes: { data: {} },
}

const view = async (host: LabHost): Promise<PlacementView> =>
  JSON.parse(await run(host, 'ps', '--services', '--json'))

const warningsOf = async (host: LabHost, id: string): Promise<string> =>
  String((await view(host)).hosts.find((each) => each.id === id)?.warnings)

/** Of the container of `db`, whether or not it runs. */
const dbStartedAt = (host: LabHost): Promise<string> =>
  host.docker('inspect', '--format', '{{.State.StartedAt}}', 'shop-db-1')

describe('a host whose disk is damaged or cloned', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let h3: LabHost
  let id: string

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    await up(h1, SHOP)
    id = (await view(h1)).self
  })
  after(() => lab?.close())

  test('keeps its replicas running if it is alone and loses its records', async () => {
    const running = await replicasOn([h1])
    await damageStateFiles(h1, { 'work.json': 'empty' })
    await untilMatch(() => warningsOf(h1, id), /work\.json was damaged.*repeat up/)
    assert.match(await fetchShop(h1), /^db /)
    await up(h1, SHOP)
    assert.deepEqual(await replicasOn([h1]), running)
  })

  test('gets its id and records back, names each file, and starts and stops nothing', async () => {
    await run(h1, 'compose', '-f', SHOP_FILE, 'rm', '--stop', '--force', 'idle')
    await run(h1, 'kv', 'put', 'color', 'blue')
    const token = await run(h1, 'token')
    const node = ['--name', 'serfnode-host', '--restart', 'unless-stopped', ...SOCKET]
    await h2.docker('run', '-d', ...node, '-e', 'SERFNODE_HOST=1', '-e', `PEER=${token}`, IMAGE)
    await untilSettled(h2, 2, 'db')
    await untilEqual(() => run(h2, 'kv', 'get', 'color'), 'blue')
    await untilSettled(h1, 2, 'db')

    const running = await replicasOn([h1, h2])
    const files = {
      'work.json': 'truncated',
      'services.json': 'zeros',
      'kv.json': 'directory',
      'peers.json': 'shape',
      'service-outcomes.json': 'empty',
      'service-ends.json': 'empty',
    } as const
    await damageStateFiles(h1, files)
    assert.equal((await untilSettled(h1, 2, 'db')).self, id)
    await untilEqual(() => run(h1, 'kv', 'get', 'color'), 'blue')
    const reports = async () => [await warningsOf(h2, id), await run(h1, 'status')]
    await eventually(async () => {
      for (const text of await reports()) {
        for (const name of Object.keys(files))
          assert.ok(text.includes(`/${name} was damaged`), text)
      }
    })
    const idle = (await view(h2)).replicas.find(({ service }) => service === 'idle')
    assert.deepEqual([idle?.host, idle?.status?.state], [id, 'stopped'])
    assert.deepEqual(await replicasOn([h1, h2]), running)

    await h1.docker('exec', 'serfnode-host', 'sh', '-c', 'rm -r /var/lib/serfnode/*.damaged-*')
    await untilEqual(() => warningsOf(h2, id), '')
  })

  test('joins again if its agent finds the identity of its node damaged', async () => {
    const script = ': >/run/serfnode/boot.json; s6-svc -k /run/service/agent'
    await h1.docker('exec', 'serfnode-host', 'sh', '-c', script)
    await untilMatch(() => warningsOf(h2, id), /boot\.json was damaged/)
    await untilMatch(() => fetchShop(h2), /^db /)
  })

  test('is not disturbed by its clone, which starts nothing, even after the original restarts', async () => {
    await cloneDisk(lab, 'h1', 'h3')
    await Promise.all([lab.boot('h3'), lab.boot('h1')])
    const copied = await dbStartedAt(h3)
    await untilMatch(() => run(h3, 'ps'), /copy of the identity of the host at .*host reset/s)
    assert.match(await run(h3, 'status'), /runs nothing/)
    await untilMatch(() => warningsOf(h2, id), new RegExp(`${h3.address} has a copy`))
    await untilMatch(() => fetchShop(h2), /^db /)

    await h1.docker('restart', 'serfnode-host')
    await untilMatch(() => run(h1, 'status'), new RegExp(`${h3.address} has a copy`))
    assert.match((await commandOn(h3, ['host', 'takeover'])).stderr, /still a member/)
    assert.match((await commandOn(h1, ['host', 'reset'])).stderr, /no copy/)
    const names = (await untilSettled(h2, 2, 'db')).hosts.map(({ name }) => name)
    assert.deepEqual(names, ['h1', 'h2'])
    assert.deepEqual([await dbStartedAt(h3), await replicasOn([h3])], [copied, []])
    assert.ok(copied < (await dbStartedAt(h1)))
    assert.equal(await h3.docker('ps', '-aq', '--filter', 'name=serfnode-router'), '')
  })

  test('is replaced by its clone on request, and yields to it when it returns', async () => {
    await lab.stop('h1')
    await untilMatch(() => run(h3, 'status'), /identity of another host/)
    await run(h3, 'host', 'takeover')
    await untilMatch(async () => String(await replicasOn([h3])), /^h3 shop-db-1 [^,]*$/)
    await untilMatch(() => fetchShop(h2), /^db /)

    await lab.boot('h1')
    await untilMatch(() => warningsOf(h2, id), new RegExp(`${h1.address} has a copy.*runs nothing`))
    await untilEqual(() => replicasOn([h1]), [])
    await untilMatch(() => fetchShop(h2), /^db /)
  })

  test('becomes a host of its own with host reset, and keeps its volumes', async () => {
    const running = await replicasOn([h2, h3])
    await run(h1, 'host', 'reset')
    const { self, replicas } = await untilSettled(h1, 3, 'db')
    assert.notEqual(self, id)
    assert.deepEqual(new Set(replicas.map(({ host }) => host)), new Set([id]))
    await untilMatch(() => fetchShop(h1), /^db /)
    assert.deepEqual(await replicasOn([h1, h2, h3]), running)
    assert.match(await h1.docker('volume', 'ls', '-q'), /shop_data/)
  })

  test('stays a member when its clone leaves', async () => {
    await cloneDisk(lab, 'h2', 'h1')
    await Promise.all([lab.boot('h1'), lab.boot('h2')])
    await untilMatch(() => run(h1, 'status'), /runs nothing/)
    await run(h1, 'leave')
    await eventually(async () => {
      const host = (await view(h3)).hosts.find(({ name }) => name === 'h2')
      assert.deepEqual([host?.state, host?.warnings], ['up', []])
    })
  })
})
