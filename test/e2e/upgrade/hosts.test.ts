// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { HostView, ReplicaView } from '../../../src/views/placement-view.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, replicasOn, SHOP_FILE, serving, untilSettled } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { buildRelease, RELEASES, type Release } from '../../support/released.ts'
import { command, NEW_CLI, nodeImage } from './steps.ts'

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

const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }
const withHook = { ...idle, post_start: [{ command: 'touch /hooked' }] }

describe('a project on two hosts of version 1.0.0', { skip: noLab() }, () => {
  let release: Release
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  /** The third host of the lab joins only at the end. */
  let hosts: LabHost[]
  let newImageId: string

  const up = async (cli: string, text: string): Promise<void> => {
    await h1.write(SHOP_FILE, composeFile(text))
    await command(cli, h1)('up', '-f', SHOP_FILE)
  }

  const upOtherProject = async (services: object): Promise<string> => {
    await h1.write('/srv/other/compose.yaml', JSON.stringify({ services }))
    return command(NEW_CLI, h1)('up', '-f', '/srv/other/compose.yaml')
  }

  /** Both hosts serve this version of web from both replicas, and reach db by its name. */
  const untilServing = async (text: string): Promise<void> => {
    for (const host of hosts) await untilSettled(host, 2)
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
    lab = await openLab({ hosts: 3, images: [IMAGE, OLD_IMAGE, BASE] })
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
    await untilServing('one')
    await up(release.cli, 'two')
    await untilServing('two')
    await old('kv', 'put', 'shop/banner', 'Sale')
    await old('label', 'h2', 'disk=ssd')
    await h2.docker('exec', 'shop-db-1', 'sh', '-c', 'echo row >/rows/table')
    for (const host of hosts) assert.notEqual(await nodeImage(host), newImageId)
  })
  after(async () => {
    await lab?.close()
    await release?.remove()
  })

  test('keeps its containers running when the first host is upgraded', async () => {
    const replicas = await replicasOn(hosts)
    await h1.docker('tag', NEW_IMAGE, 'serfnode')
    await up(NEW_CLI, 'two')
    assert.equal(await nodeImage(h1), newImageId)
    assert.notEqual(await nodeImage(h2), newImageId)
    await untilServing('two')
    assert.deepEqual(await replicasOn(hosts), replicas)
  })

  test('stays on the legacy network while a host is old, and warns about it', async () => {
    const { code, stderr } = await commandOn(h1, ['up', '-f', SHOP_FILE])
    assert.equal(code, 0, stderr)
    assert.match(stderr, /^warning: .*\bh2\b/m)
    assert.deepEqual(await replicaNetworks(), ['serfnode'])
  })

  test('shares values between the old host and the new one', async () => {
    const [onNew, onOld] = [command(NEW_CLI, h1), command(release.cli, h2)]
    assert.equal(await onNew('kv', 'get', 'shop/banner'), 'Sale')
    await onNew('kv', 'put', 'from/new', '1')
    await onOld('kv', 'put', 'from/old', '2')
    await untilEqual(() => onOld('kv', 'get', 'from/new'), '1')
    await untilEqual(() => onNew('kv', 'get', 'from/old'), '2')
  })

  test('is reported alike by the old host and the new one, to either command', async () => {
    const placement = async (cli: string, host: LabHost) => {
      const { hosts, replicas } = JSON.parse(await command(cli, host)('ps', '--services', '--json'))
      // Only a new node reports these fields.
      return {
        hosts: hosts.map(({ capabilities, overload, version, ...rest }: HostView) => rest),
        replicas: replicas.map(({ image, version, release, ports, ...rest }: ReplicaView) => rest),
      }
    }
    for (const cli of [release.cli, NEW_CLI]) {
      await untilEqual(async () => {
        assert.deepEqual(await placement(cli, h1), await placement(cli, h2))
        return (await placement(cli, h1)).hosts.map(({ labels }: { labels: object }) => labels)
      }, [{}, { disk: 'ssd' }])
    }
  })

  test('refuses what the old host would run wrongly, and names the command that updates it', async () => {
    const afterJob = {
      ...idle,
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
    }
    for (const services of [
      { app: withHook },
      { app: afterJob, migrate: { image: BASE, command: 'true' } },
    ]) {
      await assert.rejects(upOtherProject(services), ({ message }) => {
        assert.match(message, /the Serfnode on h2 is too old/)
        assert.ok(message.includes('serfnode upgrade h2'), message)
        return true
      })
    }
    for (const host of hosts) assert.equal(await host.docker('ps', '-aq', '-f', 'name=other-'), '')
  })

  test('lets the compose commands act on a replica of the old host', async () => {
    const compose = (...argv: string[]) => command(NEW_CLI, h1)('compose', '-f', SHOP_FILE, ...argv)
    const isRunning = () => h2.docker('inspect', '-f', '{{.State.Running}}', 'shop-db-1')
    assert.equal(await compose('exec', 'db', 'cat', '/rows/table'), 'row')
    await compose('stop', '-t', '0', 'db')
    assert.equal(await isRunning(), 'false')
    await compose('start', 'db')
    assert.equal(await isRunning(), 'true')
    await untilServing('two')
  })

  test('is rolled back from the new host, and forward again from the old one', async () => {
    await command(NEW_CLI, h1)('rollback', 'shop/web')
    await untilServing('one')
    await command(release.cli, h2)('rollback', 'shop/web')
    await untilServing('two')
    // The old host keeps no history, and the new one adds its release.
    const history = () => command(NEW_CLI, h1)('history', 'shop/web')
    await untilMatch(history, /^SERVICE .*\nshop\/web .* h2 .* deployed /)
  })

  test('keeps its containers and values when the second host is upgraded', async () => {
    const replicas = await replicasOn(hosts)
    await command(NEW_CLI, h1)('host', 'add', h2.address)
    assert.equal(await nodeImage(h2), newImageId)
    await untilServing('two')
    // A host whose node is away for long gets temporary stand-ins, which go again.
    await untilEqual(() => replicasOn(hosts), replicas)
    assert.equal(await command(NEW_CLI, h2)('kv', 'get', 'shop/banner'), 'Sale')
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

  test('keeps its replicas off an old host that joins later, which serves the port of what admits nodes', async () => {
    const open = {
      ...JSON.parse(composeFile('three')),
      'x-serfnode': { reachable_from: ['nodes'] },
    }
    await h1.write(SHOP_FILE, JSON.stringify(open))
    await command(NEW_CLI, h1)('up', '-f', SHOP_FILE)
    await upOtherProject({ plain: { ...idle, deploy: { mode: 'global' } } })
    const h3 = lab.host('h3')
    const settings = ['-e', 'SERFNODE_HOST=1', '-e', `PEER=${await command(NEW_CLI, h1)('token')}`]
    await h3.docker('run', '-d', '--name', 'serfnode-host', ...SOCKET, ...settings, OLD_IMAGE)
    await untilMatch(() => fetchShop(h3), /^three /)
    await untilSettled(h1, 3)
    assert.equal(await h3.docker('ps', '-aq', '-f', 'name=other-'), '')
    assert.match(await command(NEW_CLI, h1)('explain', 'other/plain'), /h3.* too old/)
  })
})
