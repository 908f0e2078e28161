// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { VERSION } from '../../../src/lib/version.ts'
import { STAGED_IMAGE } from '../../../src/operations/upgrade/read-installation.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { ROOT_FILE, visit } from '../../support/ingress.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { replicasOn, run, SHOP_FILE, serving } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { buildRelease, RELEASES, type Release } from '../../support/released.ts'
import { command, stopNodes } from './steps.ts'

const OLD_IMAGE = 'sntest-from-1.9.4-old'
const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv' }
/** The cluster that the old command has remembered. */
const SHOP = ['-c', 'shop']
const ARCHIVE = '/srv/shop.tar'

const placed = (constraint: string) => ({ deploy: { placement: { constraints: [constraint] } } })
const DB = {
  ...serving('db'),
  ...placed('node.hostname == h1'),
  image: BASE,
  volumes: ['rows:/rows'],
}
const withPage = (text: string, ingress: string) => ({
  ...serving(text),
  image: BASE,
  volumes: ['./static:/www:ro'],
  'x-serfnode': { ingress },
})

const shopFile = (text: string) => ({
  'x-serfnode': { cluster: 'shop' },
  services: {
    site: { ...withPage(text, 'shop.test'), ...placed('node.hostname == h2') },
    db: DB,
    orders: { ...serving('orders'), image: BASE, volumes: ['orders:/orders'] },
    ledger: { ...serving('ledger'), image: BASE, volumes: ['ledger:/ledger'] },
  },
  volumes: {
    rows: {},
    orders: { 'x-serfnode': { standby: '24h' } },
    ledger: {
      'x-serfnode': { standby: { every: '1m', host: 'h2', failover: { max_loss: '1h' } } },
    },
  },
})

describe('a site on three hosts of 1.9.4, one of which never returns', { skip: noLab() }, () => {
  let release: Release
  let lab: Lab
  let hosts: LabHost[]
  /** It has the Compose files, and its own engine is not used. */
  let laptop: LabHost
  let replicas: string[]
  let certificate: string
  let history: unknown

  const onShop = (...argv: string[]) => run(laptop, ...SHOP, ...argv)
  const readCertificate = async ({ address }: LabHost): Promise<string> => {
    const flags = ['-w', '%{certs}%{http_code}']
    const { body } = await visit('https://shop.test/', { from: laptop, at: address, flags })
    return /^site .*?(-----BEGIN.*?-----END)/s.exec(body)?.[1] ?? assert.fail(body)
  }

  before(async () => {
    release = await buildRelease(RELEASES.routes, OLD_IMAGE)
    lab = await openLab({ hosts: 4, images: [IMAGE, OLD_IMAGE, BASE] })
    const [h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    hosts = [h1, h2]
    laptop = lab.host('h4')
    for (const host of hosts) await host.docker('tag', IMAGE, STAGED_IMAGE)
    for (const host of [h1, h2, h3]) await host.docker('tag', OLD_IMAGE, 'serfnode')
    await installSshKey(laptop, await openSsh(lab))

    const old = command(release.cli, laptop)
    await old(
      'host',
      'add',
      '--new',
      'shop',
      ...[h1, h2, h3].map(({ address }) => `root@${address}`),
      '--accept-new',
      '--yes',
    )
    await laptop.write('/srv/shop/static/page', 'copied')
    const { services, volumes, ...rest } = shopFile('draft')
    const orders = { ...services.orders, ...placed('node.hostname == h3') }
    const ledger = { ...services.ledger, ...placed('node.hostname == h1') }
    const first = {
      ...rest,
      services: { ...services, orders, ledger },
      volumes: { ...volumes, orders: {}, ledger: {} },
    }
    await laptop.write(SHOP_FILE, JSON.stringify(first))
    await old(...SHOP, 'up', '-f', SHOP_FILE)
    await h1.docker('exec', 'shop-db-1', 'sh', '-c', 'echo row >/rows/table')
    await h3.docker('exec', 'shop-orders-1', 'sh', '-c', 'echo order >/orders/list')
    await laptop.write(SHOP_FILE, JSON.stringify(shopFile('site')))
    await old(...SHOP, 'up', '-f', SHOP_FILE)
    await untilMatch(() => old(...SHOP, 'volume', 'ls'), /shop_orders\.standby/)
    await untilMatch(() => old(...SHOP, 'volume', 'ls'), /shop_ledger\.standby/)
    await old(...SHOP, 'volume', 'copy', 'shop/orders')
    await old(...SHOP, 'volume', 'export', 'shop', '--output', ARCHIVE)
    await laptop.write(ROOT_FILE, `${await old(...SHOP, 'ingress', 'root')}\n`)
    certificate = await eventually(() => readCertificate(h1))
    history = JSON.parse(await old(...SHOP, 'history', 'shop/site', '--json'))
    replicas = await replicasOn(hosts)
    await lab.kill('h3')
  })
  after(async () => {
    await lab?.close()
    await release?.remove()
  })

  test('is refused in the remembered cluster, and upgraded as the refusal says', async () => {
    await assert.rejects(
      onShop('upgrade'),
      /on h[12], h[12] is older.*docker stop serfnode-host.*-H ssh:..root@[\d.]+ upgrade/s,
    )
    await stopNodes(hosts)
    for (const { address } of hosts) {
      const { code, stdout, stderr } = await commandOn(
        laptop,
        ['-H', `ssh://root@${address}`, 'upgrade'],
        ENV,
      )
      assert.equal(code, 0, stderr)
      assert.match(stdout, new RegExp(`^h\\d: 1.9.4 -> ${VERSION}\\nh\\d runs ${VERSION}\\n$`))
      // The first host stays alone until it has given up on the others, and must not stop `ledger` then.
      await untilMatch(() => run(lab.host('h1'), 'host', 'ls'), /^h3 +unreachable/m)
    }
    await untilEqual(() => replicasOn(hosts), replicas)
  })

  test('starts on the standby copy of the lost host, once that is removed', async () => {
    await assert.rejects(onShop('up', '-f', SHOP_FILE), /on h3 is older.*host rm h3/s)
    await onShop('host', 'rm', 'h3', '--promote', '--yes')
    assert.equal(await onShop('exec', 'shop/orders', 'cat', '/orders/list'), 'order')
  })

  test('serves its route on both hosts, with the same certificate', () =>
    untilEqual(() => Promise.all(hosts.map(readCertificate)), [certificate, certificate]))

  test('keeps its volume, the copies of project files, the saved logs and the history', async () => {
    assert.equal(await onShop('exec', 'shop/db', 'cat', '/rows/table'), 'row')
    assert.equal(await onShop('exec', 'shop/site', 'cat', '/www/page'), 'copied')
    assert.match(await onShop('logs', '--previous', 'shop/site'), /serving draft/)
    assert.deepEqual(JSON.parse(await onShop('history', 'shop/site', '--json')), history)
  })

  test("imports the old version's archive", async () => {
    await onShop('volume', 'import', 'shop', ARCHIVE, '--as', 'restored')
    const file = '/srv/restored/compose.yaml'
    await laptop.write(file, JSON.stringify({ services: { db: DB }, volumes: { rows: {} } }))
    await onShop('up', '-f', file)
    assert.equal(await onShop('exec', 'restored/db', 'cat', '/rows/table'), 'row')
  })
})
