// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, replicasOn, SHOP_FILE, serving, untilSettled } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { buildRelease, RELEASES, type Release } from '../../support/released.ts'
import { command, NEW_CLI, nodeImage, stopNodes, upgradeStopped, WAY_OUT } from './steps.ts'

const OLD_IMAGE = 'sntest-upgrade-old'
const NEW_IMAGE = 'sntest-upgrade-new'

const composeFile = (text: string): string =>
  JSON.stringify({
    services: {
      web: { ...serving(text), image: BASE, ports: ['8080:80'], depends_on: ['db'], scale: 2 },
      db: {
        ...serving('data'),
        image: BASE,
        volumes: ['rows:/rows'],
        deploy: { placement: { constraints: ['node.hostname == h2'] } },
      },
    },
    volumes: { rows: {} },
  })

describe('a project on two hosts of version 1.0.0', { skip: noLab() }, () => {
  let release: Release
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let hosts: LabHost[]
  let newImageId: string

  const up = async (cli: string, text: string): Promise<void> => {
    await h1.write(SHOP_FILE, composeFile(text))
    await command(cli, h1)('up', '-f', SHOP_FILE)
  }

  /** Both hosts serve this version of web from both replicas, and reach db by its name. */
  const untilServing = async (text: string, isOld = false): Promise<void> => {
    for (const host of isOld ? [] : hosts) await untilSettled(host, 2)
    const versions = `docker ps -q -f name=shop-web | xargs -r -I@ docker exec @ printenv TEXT`
    await untilEqual(
      () => Promise.all(hosts.map((host) => host.exec(['sh', '-c', versions]))),
      [text, text],
    )
    for (const host of hosts) {
      await untilMatch(() => fetchShop(host), new RegExp(`^${text} `))
      await untilMatch(() => fetchShop(host, '/db'), /^data /)
    }
  }

  const replicaNetworks = async (): Promise<string[]> => {
    const list = ['ps', '--format', '{{.Networks}}', '-f', 'name=shop-']
    const perHost = await Promise.all(hosts.map((host) => host.docker(...list)))
    return [...new Set(perHost.join('\n').split('\n').filter(Boolean))]
  }

  before(async () => {
    release = await buildRelease(RELEASES.hosts, OLD_IMAGE)
    lab = await openLab({ hosts: 2, images: [IMAGE, OLD_IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    hosts = [h1, h2]
    newImageId = await h1.docker('inspect', '-f', '{{.Id}}', IMAGE)
    for (const host of lab.hosts) {
      await host.docker('tag', IMAGE, NEW_IMAGE)
      await host.docker('tag', OLD_IMAGE, 'serfnode')
    }
    await installSshKey(h1, await openSsh(lab))

    const old = command(release.cli, h1)
    await h1.write(SHOP_FILE, JSON.stringify({ services: { web: { image: BASE, scale: 0 } } }))
    await old('up', '-f', SHOP_FILE)
    await old('deploy', '--ip', h2.address)
    await up(release.cli, 'one')
    await untilServing('one', true)
    await up(release.cli, 'two')
    await untilServing('two', true)
    await old('kv', 'put', 'shop/banner', 'Sale')
    await old('label', 'h2', 'disk=ssd')
    await h2.docker('exec', 'shop-db-1', 'sh', '-c', 'echo row >/rows/table')
    for (const host of hosts) assert.notEqual(await nodeImage(host), newImageId)
  })
  after(async () => {
    await lab?.close()
    await release?.remove()
  })

  test('is refused by this version, with the way out', async () => {
    for (const argv of [['ps'], ['up', '-f', SHOP_FILE], ['upgrade']])
      await assert.rejects(command(NEW_CLI, h1)(...argv), WAY_OUT)
    assert.match(await command(NEW_CLI, h1)('host', 'ls'), /^h2 +up /m)
  })

  test('keeps its containers, values and labels when both stopped nodes are replaced at once', async () => {
    const replicas = await replicasOn(hosts)
    await stopNodes(hosts)
    await Promise.all(hosts.map((host) => upgradeStopped(host, NEW_IMAGE)))
    for (const host of hosts) assert.equal(await nodeImage(host), newImageId)
    await untilServing('two')
    // A host whose node is away for long gets temporary stand-ins, which go again.
    await untilEqual(() => replicasOn(hosts), replicas)
    assert.equal(await command(NEW_CLI, h2)('kv', 'get', 'shop/banner'), 'Sale')
    assert.match(await command(NEW_CLI, h1)('host', 'ls'), /^h2 .*disk=ssd/m)
    assert.match(await command(NEW_CLI, h1)('history', 'shop/web'), /^shop\/web .* deployed /m)
  })

  test('can still be rolled back to the version that the old release deployed', async () => {
    await command(NEW_CLI, h2)('rollback', 'shop/web')
    await untilServing('one')
  })

  test('gives a recreated container the volume that the old release created', async () => {
    await h2.docker('rm', '-f', 'shop-db-1')
    await untilEqual(() => h2.docker('exec', 'shop-db-1', 'cat', '/rows/table'), 'row')
  })

  test('fails over in the version that the old release deployed', async () => {
    await lab.kill('h1')
    await untilMatch(() => h2.docker('ps', '-q', '-f', 'name=shop-web'), /^\w+\n\w+$/)
    await untilMatch(() => fetchShop(h2, '/db'), /^data /)
    await lab.boot('h1')
    await untilSettled(h1, 2)
    await command(NEW_CLI, h1)('rebalance')
    await untilServing('one')
    assert.deepEqual(await replicaNetworks(), ['serfnode'])
  })

  test('moves to its own network at the next up, with its data', async () => {
    await up(NEW_CLI, 'three')
    await untilServing('three')
    await untilEqual(replicaNetworks, ['shop_default'])
    assert.equal(await h2.docker('exec', 'shop-db-1', 'cat', '/rows/table'), 'row')
  })

  test('can take one service back to the legacy network, where it reaches the other', async () => {
    await command(NEW_CLI, h1)('rollback', 'shop/web')
    await untilServing('one')
    await command(NEW_CLI, h1)('rollback', 'shop/web')
    await untilServing('three')
  })

  test('reaches a service on the legacy network from one on its own', async () => {
    await command(NEW_CLI, h1)('rollback', 'shop/db')
    await untilServing('three')
    assert.equal(
      await h2.docker('ps', '--format', '{{.Networks}}', '-f', 'name=shop-db'),
      'serfnode',
    )
    await up(NEW_CLI, 'three')
    assert.equal(await h2.docker('exec', 'shop-db-1', 'cat', '/rows/table'), 'row')
  })
})
