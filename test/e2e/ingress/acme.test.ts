// @test tier=proof needs=docker,pebble,chromium,certutil
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { IngressView } from '../../../src/views/ingress-view.ts'
import { openBrowser } from '../../support/browser.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { echoing, trustLocalRoot } from '../../support/ingress.ts'
import {
  formAcmeCluster,
  readNodeLog,
  type ThreeHosts,
  untilCertificate,
} from '../../support/lab/acme-lab.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, runForMessages, SHOP_FILE, up } from '../../support/lab/shop.ts'
import { type Pebble, startPebble } from '../../support/pebble.ts'

const SHOP = 'shop.example.test'
const NAMES = [SHOP, 'second.example.test', 'third.example.test']

const OPEN_SOCKET = `new Promise((resolve, reject) => {
  window.socket = Object.assign(new WebSocket('wss://${SHOP}/'), { onopen: () => resolve(), onerror: reject })
})`
const ECHO = `new Promise((resolve, reject) => {
  if (socket.readyState !== WebSocket.OPEN) reject(new Error('the socket is closed'))
  Object.assign(socket, { onmessage: ({ data }) => resolve(data), onclose: reject }).send('hello')
})`

describe('three hosts and an ACME authority', { skip: noLab() }, () => {
  let lab: Lab
  let pebble: Pebble
  let hosts: ThreeHosts
  let outside: LabHost

  const deploy = (names: string[], host = hosts[0]) =>
    up(host, { services: { web: echoing('v1', names) } })
  const down = (host: LabHost) => runForMessages(host, 'down', '-f', SHOP_FILE)

  before(async () => {
    lab = await openLab({ hosts: 4 })
    outside = lab.host('h4')
    pebble = await startPebble({ host: outside })
    hosts = await formAcmeCluster(lab, pebble)
    for (const [index, name] of NAMES.entries()) await pebble.point(name, hosts[index]!.address)
  })
  after(async () => {
    await pebble?.close()
    await lab?.close()
  })

  test('one order gives every host the certificate', async () => {
    await deploy([SHOP])
    await untilCertificate(lab, SHOP, hosts)
    assert.equal(pebble.countOrders(), 1, pebble.log())
  })

  test('Chromium verifies the chain, and holds a WebSocket while the other hosts answer challenges', async (t) => {
    const browser = await openBrowser(await outside.pid(), {
      root: pebble.root,
      address: hosts[2].address,
    })
    t.after(browser.close)
    const page = await browser.window()
    const response = (await page.goto(`http://${SHOP}/cart`))!
    assert.equal(page.url(), `https://${SHOP}/cart`)
    assert.match((await response.securityDetails())?.issuer ?? '', /^Pebble Intermediate/)
    assert.equal((await response.json()).path, '/cart')
    await page.evaluate(OPEN_SOCKET)
    await deploy(NAMES)
    for (const name of NAMES) await untilCertificate(lab, name, hosts)
    assert.equal(await page.evaluate(ECHO), 'hello')
    assert.equal(pebble.countOrders(), 3, pebble.log())
    // The same browser refuses a server whose root it lacks.
    await assert.rejects(page.goto(pebble.directory), /ERR_CERT_AUTHORITY_INVALID/)
  })

  test('down and up order nothing', async () => {
    const serial = await untilCertificate(lab, SHOP, hosts)
    await down(hosts[0])
    for (const host of hosts)
      await untilEqual(() => host.docker('ps', '-q', '--filter', 'name=serfnode-ingress'), '')
    await deploy(NAMES, hosts[1])
    assert.equal(await untilCertificate(lab, SHOP, hosts), serial)
    assert.equal(pebble.countOrders(), 3, pebble.log())
  })

  test('ps says that DNS points elsewhere, or has no record', async () => {
    await pebble.point('wrong.example.test', outside.address)
    await deploy([SHOP, 'wrong.example.test', 'missing.example.test'])
    const ps = async () => (await run(hosts[2], 'ps')).replace(/\s+/g, ' ')
    await untilMatch(
      ps,
      new RegExp(`wrong.example.test points to ${outside.address}, which is not known as a host`),
    )
    await untilMatch(ps, /missing.example.test has no DNS record/)
  })

  test('after DNS is corrected, an up that changes nothing gets the certificate', async () => {
    const wrong = 'wrong.example.test'
    const repeatUp = () => runForMessages(hosts[0], 'up', '-f', SHOP_FILE)
    const countFailures = async (): Promise<number[]> => {
      const { urls }: IngressView = JSON.parse(await run(hosts[0], 'ingress', '--json'))
      return urls.flatMap(({ certificate }) => certificate?.failure?.count ?? [])
    }
    // The next attempt is then five minutes away, and the turn of another host.
    await untilEqual(countFailures, [2, 2])
    await pebble.point(wrong, hosts[1].address)
    // The other name gets a new fault: its host's public address leads nowhere.
    await pebble.point('missing.example.test', outside.address)
    await run(hosts[0], 'host', 'label', hosts[1].name, `public_address=${outside.address}`)
    const first = await repeatUp()
    assert.doesNotMatch(first, /warning: wrong/)
    assert.match(
      first,
      RegExp(`missing.example.test points to ${hosts[1].name} at ${outside.address}`),
    )
    await untilCertificate(lab, wrong, hosts)
    assert.doesNotMatch(
      await readNodeLog(hosts[0]),
      /got a certificate.*wrong|wrong.*got a certificate/,
    )

    const orders = pebble.countOrders()
    const second = await repeatUp()
    assert.match(second, /missing.example.test: no certificate yet; no new order before 2\d+-/)
    assert.doesNotMatch(second, /points to/)
    assert.deepEqual([pebble.countOrders(), await countFailures()], [orders, [3]])
  })

  test('no log has a key', async () => {
    const logs = (await Promise.all(hosts.map(readNodeLog))).join('\n')
    assert.match(logs, /got a certificate/)
    // Every P-256 key in PKCS #8 begins like this.
    assert.doesNotMatch(logs, /PRIVATE KEY|MIGHAgEAMBMG/)
  })

  test('a lone host keeps its certificate over the last down, until it is uninstalled', async () => {
    await deploy([SHOP], outside)
    await trustLocalRoot(outside, [outside])
    const serial = await untilCertificate(lab, SHOP, [outside])
    assert.match(await down(outside), /stays until you delete its certificates.*\(serfnode leave\)/)
    await deploy([SHOP], outside)
    assert.equal(await untilCertificate(lab, SHOP, [outside]), serial)
    await down(outside)
    await run(outside, 'leave', '--yes')
    assert.equal(await outside.docker('ps', '-aq'), '')
  })
})
