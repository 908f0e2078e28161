// @test tier=slow needs=docker,newest-engine

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, SHOP_FILE, serving, untilSettled, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

const MACS = ['02:00:00:00:00:0a', '02:00:00:00:00:0b']
const SOCKET = '/var/run/docker.sock'
const onHost = (host: string) => ({
  deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
})
const WEB = { ...serving('web'), ...onHost('h1') }
const SHOP = {
  services: {
    web: WEB,
    proxy: {
      ...serving('proxy'),
      ...onHost('h2'),
      volumes: [`${SOCKET}:${SOCKET}:ro`, '/var/run/state'],
      secrets: ['key'],
      networks: { first: { mac_address: MACS[0] }, second: { mac_address: MACS[1] } },
    },
  },
  networks: { first: {}, second: {} },
  secrets: { key: { file: './key' } },
}

describe('a host with the newest engine', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost

  const addHost = () => run(h1, 'host', 'add', `root@${h2.address}`)
  const inProxy = (script: string) => h2.docker('exec', 'shop-proxy-1', 'sh', '-ec', script)
  const inspect = (name: string, format: string) => h2.docker('inspect', '-f', format, name)
  const nft = (command: string) =>
    h2.docker(
      ...['run', '--rm', '--network=host', '--cap-add=NET_ADMIN', '--entrypoint=nft'],
      ...[IMAGE, command],
    )

  before(async () => {
    lab = await openLab({ hosts: 2, newestEngine: ['h2'] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await installSshKey(h1, await openSsh(lab))
    await h1.write('/srv/shop/key', 'the key')
    await up(h1, { services: { web: WEB } })
  })
  after(() => lab?.close())

  test('is joined by host add', async () => {
    await addHost()
    await untilSettled(h1, 2)
  })

  test('gives a service the socket, a secret, and a MAC address on each network', async () => {
    await up(h1, SHOP)
    assert.equal(await inProxy(`test -S ${SOCKET}; cat /run/secrets/key`), 'the key')
    assert.deepEqual((await inProxy('cat /sys/class/net/eth*/address | sort')).split('\n'), MACS)
  })

  test('copies files into and out of that service', async () => {
    await run(h1, 'compose', '-f', SHOP_FILE, 'cp', '/srv/shop/key', 'proxy:/var/run/state/copy')
    await run(h1, 'compose', '-f', SHOP_FILE, 'cp', 'proxy:/var/run/state/copy', '/srv/back')
    assert.equal(await h1.exec(['cat', '/srv/back']), 'the key')
  })

  test('keeps its container, and its anonymous volume when it is recreated', async () => {
    const id = await inspect('shop-proxy-1', '{{.Id}}')
    await up(h1, SHOP)
    assert.equal(await inspect('shop-proxy-1', '{{.Id}}'), id)
    await run(h1, 'up', '-f', SHOP_FILE, '--force-recreate', 'proxy')
    assert.notEqual(await inspect('shop-proxy-1', '{{.Id}}'), id)
    assert.equal(await inProxy('cat /var/run/state/copy'), 'the key')
  })

  describe('whose node was removed', () => {
    const onNetwork = (field: string) =>
      inspect('serfnode-host', `{{.NetworkSettings.Networks.serfnode.${field}}}`)
    let replica: string
    /** One for which the node answers besides its own. */
    let address: string

    before(async () => {
      const api = { ...serving('api'), ...onHost('h2'), 'x-serfnode': { api: true } }
      await up(h1, { ...SHOP, services: { ...SHOP.services, api } })
      const saved = await h2.docker(
        'exec',
        'serfnode-host',
        'cat',
        '/var/lib/serfnode/services.json',
      )
      ;[address = ''] = Object.values<string>(JSON.parse(saved).addresses)
      replica = await inspect('shop-proxy-1', '{{.Id}} {{.State.StartedAt}}')
      const [id, mac] = [(await onNetwork('NetworkID')).slice(0, 12), await onNetwork('MacAddress')]
      await h2.docker('rm', '-f', 'serfnode-host')
      await h2.exec([
        'ip',
        'neighbor',
        'replace',
        address,
        'lladdr',
        mac,
        'dev',
        `br-${id}`,
        'nud',
        'stale',
      ])
      // What the engine leaves when it loses the containers that had published ports.
      await nft(`add table inet serfnode_${id}`)
    })

    test('comes back by the advice of ps, and keeps its replicas', async () => {
      await untilMatch(
        async () => Object.values(await commandOn(h1, ['ps'])).join('\n'),
        /if that container is gone, run on another host: serfnode host add ADDRESS/,
      )
      await addHost()
      assert.equal((await untilSettled(h1, 2)).hosts.length, 2)
      assert.equal(await inspect('shop-proxy-1', '{{.Id}} {{.State.StartedAt}}'), replica)
    })

    test("tells its neighbors the new node's MAC address", async () => {
      const entry = () => h2.exec(['ip', 'neighbor', 'show', address])
      await untilMatch(entry, new RegExp(await onNetwork('MacAddress')))
    })

    test('removes the port table that was left behind', async () => {
      await untilEqual(async () => (await nft('list tables')).includes('serfnode_'), false)
    })
  })
})
