// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, replicasOn, run, serving, untilSettled, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

const shop = (password: string) => ({
  services: { db: { ...serving(password), volumes: ['data:/data'] } },
  volumes: { data: {} },
})

const VOLUMES = '/var/lib/docker/volumes'
const IS_REMOVED = /this host was removed from its cluster/

describe('a host that comes back after host rm', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const view = async (host: LabHost): Promise<PlacementView> =>
    JSON.parse(await run(host, 'ps', '--services', '--json'))
  const filesWith = async (host: LabHost, word: string): Promise<string> =>
    (await host.tryExec(['grep', '-rl', word, VOLUMES])).stdout
  const aliveMembers = async (): Promise<number> =>
    (await h1.docker('exec', 'serfnode-host', 'serf', 'members', '-status', 'alive')).split('\n')
      .length

  before(async () => {
    lab = await openLab({ hosts: 2 })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h2, shop('old-word'))
    await h2.docker('exec', 'shop-db-1', 'touch', '/data/precious')
    await joinHosts(h2, [h1])
    await lab.kill('h2')
    await eventually(() => run(h1, 'host', 'rm', 'h2', '--yes'))
    await run(h1, 'volume', 'forget', 'shop_data', '--yes')
    await up(h1, shop('new-word'))
    await run(h1, 'kv', 'put', 'password', 'new-word')
    await lab.boot('h2')
  })
  after(() => lab?.close())

  test('learns that it was removed, gives up its replicas, and keeps their data', async () => {
    await eventually(async () => assert.match((await view(h2)).excluded ?? '', IS_REMOVED))
    await untilEqual(() => h2.docker('ps', '-aq', '--filter', 'name=^/shop-'), '')
    assert.equal(await h2.exec(['ls', `${VOLUMES}/shop_data/_data`]), 'precious')
    assert.match(await run(h2, 'ps'), IS_REMOVED)
    await assert.rejects(up(h2, shop('other-word')), IS_REMOVED)
  })

  test('leaves the cluster, and has received nothing that was set since', async () => {
    await untilEqual(aliveMembers, 1)
    assert.deepEqual(
      (await view(h1)).hosts.map(({ name }) => name),
      ['h1'],
    )
    assert.notEqual(await filesWith(h2, 'old-word'), '')
    assert.equal(await filesWith(h2, 'new-word'), '')
  })

  test('is added again as a new host, even if its network stays, and its old data is not used', async () => {
    const removedId = (await view(h2)).self
    const database = await replicasOn(lab.hosts)
    const access = await openSsh(lab)
    await installSshKey(h1, access)
    await h2.docker('run', '-d', '--network', 'serfnode', '--entrypoint', 'sleep', IMAGE, '600')
    await run(h1, 'host', 'add', `root@${h2.address}`)
    const { self, excluded } = await untilSettled(h2, 2)
    assert.deepEqual([self === removedId, excluded], [false, undefined])
    await untilMatch(() => run(h2, 'kv', 'get', 'password'), /^new-word$/)
    assert.deepEqual(await replicasOn(lab.hosts), database)
  })
})
