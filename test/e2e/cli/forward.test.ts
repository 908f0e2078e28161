// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn, commandOnTerminal } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, joinHosts, run, SHOP_FILE, serving, up } from '../../support/lab/shop.ts'

const HOME = { HOME: '/srv/home/root' }

const project = (text: string, host: string) => ({
  services: {
    admin: {
      ...serving(text),
      networks: ['back'],
      deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
    },
    offline: { ...serving('offline'), expose: [], network_mode: 'none' },
  },
  networks: { back: { internal: true } },
})

describe('serfnode forward', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost

  const forward = async (service: string) => {
    const terminal = await commandOnTerminal(h1, ['forward', service, '8080:80'], HOME)
    await untilMatch(terminal.output, /^127\.0\.0\.1:8080\s/m)
    return terminal
  }
  const listHelpers = async () =>
    (
      await Promise.all(
        lab.hosts.map((host) =>
          host.docker('ps', '-aq', '--filter', 'label=io.serfnode.helper=forward'),
        ),
      )
    ).join('')

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE] })
    h1 = lab.host('h1')
    await up(h1, project('one', 'h1'))
    await joinHosts(h1, [lab.host('h2')])
  })
  after(() => lab?.close())

  test('reaches an internal network, follows an update to another host, and leaves nothing if killed', async () => {
    const terminal = await forward('admin')
    assert.match(await fetchShop(h1), /^one /)
    await up(h1, project('two', 'h2'))
    await untilMatch(() => fetchShop(h1), /^two /)
    // An open connection keeps the helper running.
    const held = h1.tryExec(['bash', '-c', 'cat </dev/tcp/127.0.0.1/8080'])
    await untilMatch(listHelpers, /\w/)
    await h1.exec(['sh', '-c', `kill -9 $(ss -Hltnp sport = 8080 | grep -oP 'pid=\\K\\d+')`])
    await Promise.all([terminal.ended, held])
    await untilEqual(listHelpers, '')
  })

  test('reaches a service without a network, outlasts its stop, and ends on Ctrl-C', async () => {
    const terminal = await forward('offline')
    assert.match(await fetchShop(h1), /^offline /)
    await run(h1, 'stop', 'shop/offline')
    await assert.rejects(fetchShop(h1))
    await untilMatch(terminal.output, /no container of offline is running/)
    await run(h1, 'start', 'shop/offline')
    await untilMatch(() => fetchShop(h1), /^offline /)
    terminal.type('\u0003')
    await terminal.ended
    await assert.rejects(fetchShop(h1))
    await untilEqual(listHelpers, '')
  })

  test('prints no address for a port on which nothing listens', async () => {
    const { code, stdout, stderr } = await commandOn(h1, ['forward', 'admin', '8081'], HOME)
    assert.deepEqual([code, stdout], [1, ''])
    assert.match(stderr, /connect to shop-admin-1:8081: Connection refused/)
  })

  test("does not turn to another project's service of that name when its own is removed", async () => {
    const terminal = await forward('offline')
    await run(h1, 'up', '-f', SHOP_FILE, '-p', 'blog', 'offline')
    await run(h1, 'down', '-f', SHOP_FILE, 'offline')
    await assert.rejects(fetchShop(h1))
    await untilMatch(terminal.output, /warning.*offline/)
    terminal.type('\u0003')
    await terminal.ended
  })
})
