// @test tier=proof needs=docker
// Three hosts serve a site. A fourth machine visits it, and has a mock of a DNS provider.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { deployOnAll, echoing, trustLocalRoot, untilServed } from '../../support/ingress.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, runForMessages, SHOP_FILE, untilSettled } from '../../support/lab/shop.ts'

const SITE = 'https://shop.test/'
const CONTAINER = 'serfnode-ingress-floating-1'
const HANDLER = new URL('../../../examples/ingress-handler/update-records.mjs', import.meta.url)

const SHOP = {
  'x-serfnode': { handlers: { 'ingress-changed': { file: './records.mjs', run_on: 'one' } } },
  services: { web: { ...echoing('v1', 'shop.test'), deploy: { mode: 'global' } } },
}

/** Logs the records that it is given. Every second call fails. */
const PROVIDER = `let calls = 0
require('http').createServer((request, response) => request.on('data', (body) => {
  if (calls++ % 2) console.log(JSON.parse(body).addresses.join())
  else response.statusCode = 500
  response.end()
})).listen(8053)`

/** `docker pause` can hang the engine if it meets an exec of the node. */
const signalScript = async (host: LabHost, signal: string): Promise<void> => {
  const readPid = () => host.docker('inspect', '-f', '{{.State.Pid}}', CONTAINER)
  await host.exec(['sh', '-c', `kill -${signal} ${await untilMatch(readPid, /^[1-9]\d*$/)}`])
}

describe('reaching a living host', { skip: noLab() }, () => {
  let lab: Lab
  let hosts: LabHost[]
  let h1: LabHost
  let visitor: LabHost
  let address: string

  const without = (host: LabHost): LabHost[] => hosts.filter((other) => other !== host)
  const set = (setting: string) => runForMessages(h1, 'host', 'set', setting)
  const listHolders = async (among = hosts): Promise<string[]> => {
    const found = await Promise.all(
      among.map((host) => host.exec(['ip', 'address', 'show', 'to', address])),
    )
    return among.flatMap(({ name }, index) => (found[index] ? name : []))
  }
  const untilVisited = () =>
    untilServed(SITE, { from: visitor, at: address, flags: ['--connect-timeout', '0.5'] })
  const untilRecords = (expected: readonly { address: string }[]) =>
    untilEqual(
      () => visitor.docker('logs', '--tail=1', 'provider'),
      expected.map((each) => each.address).join(),
    )

  const moveAddressTo = async (host: LabHost): Promise<void> => {
    for (const other of without(host)) await signalScript(other, 'STOP')
    await untilEqual(listHolders, [host.name])
    for (const other of without(host)) await signalScript(other, 'CONT')
    await untilMatch(() => run(h1, 'host', 'settings'), RegExp(`held by ${host.name}$`, 'm'))
    await untilSettled(host, 3)
    await untilVisited()
  }

  before(async () => {
    lab = await openLab({ hosts: 4 })
    ;[hosts, h1, visitor] = [lab.hosts.slice(0, 3), lab.host('h1'), lab.host('h4')]
    address = h1.address.replace(/\d+$/, '240')
    await visitor.docker(
      'run',
      '-d',
      '--name=provider',
      '--network=host',
      '--entrypoint=node',
      IMAGE,
      '-e',
      PROVIDER,
    )
    const example = await readFile(HANDLER, 'utf8')
    const handler = example.replace('https://dns.example.com', `http://${visitor.address}:8053`)
    assert.doesNotMatch(handler, /https:/)
    await h1.write('/srv/shop/records.mjs', handler)
  })
  after(() => lab?.close())

  test('a setting is stored before the first route, and outlasts the last down', async () => {
    const messages = await set('acme_email=ops@shop.test')
    assert.match(messages, /acme_email is stored, and takes effect with the first route/)
    assert.doesNotMatch(messages, /applied/)
    await deployOnAll({ hosts: [h1] }, { services: { web: echoing('v0') } })
    await run(h1, 'down', '-f', SHOP_FILE)
    assert.match(await run(h1, 'host', 'settings'), /acme_email +ops@shop.test/)
  })

  test('the example handler gets all serving hosts, and no address floats by default', async () => {
    await deployOnAll({ hosts }, SHOP)
    await trustLocalRoot(h1, [visitor])
    await untilRecords(hosts)
    assert.doesNotMatch(
      await visitor.docker('logs', 'provider'),
      /^172\./m,
      "a container's address",
    )
    assert.equal(await h1.docker('ps', '-aq', `--filter=name=${CONTAINER}`), '')
  })

  test('host set fails for the address of a host, and for that of another machine', async () => {
    await assert.rejects(set(`floating_address=${lab.host('h2').address}`), /belongs to h2/)
    await assert.rejects(set(`floating_address=${visitor.address}`), /the machine \S+ has it/)
  })

  test("one host holds the address, and the app sees the visitor's own", async () => {
    assert.match(await set(`floating_address=${address}`), /applied on h1, h2, h3\n.*held by h/)
    await untilEqual(async () => (await listHolders()).length, 1)
    assert.equal((await untilVisited()).headers['x-forwarded-for'], visitor.address)
    await assert.rejects(run(h1, 'host', 'address', 'h1', address), /is the floating address/)
  })

  // In this order, the first to die is also the one that runs the handler.
  for (const name of ['h1', 'h2', 'h3']) {
    test(`the site and its records survive a power cut of the holder ${name}`, async (t) => {
      const host = lab.host(name)
      await moveAddressTo(host)
      const cutAt = Date.now()
      await lab.kill(name)
      const { headers } = await untilVisited()
      t.diagnostic(`the site answered after ${Date.now() - cutAt} ms`)
      assert.equal(headers['x-forwarded-for'], visitor.address)
      await untilRecords(without(host))
      await lab.boot(name)
      await untilSettled(host, 3)
      await untilRecords(hosts)
      await untilEqual(async () => (await listHolders()).length, 1)
    })
  }

  test('a drained host gives up the address and its record', async () => {
    const [h2, h3] = [lab.host('h2'), lab.host('h3')]
    await moveAddressTo(h2)
    await run(h1, 'host', 'drain', 'h2')
    await eventually(async () => assert.match((await listHolders()).join(), /^h[13]$/))
    await untilVisited()
    await run(h1, 'host', 'label', 'h1', 'public_address=203.0.113.11')
    await untilRecords([{ address: '203.0.113.11' }, h3])
  })

  test('the address and its containers are gone when it is unset', async () => {
    await set('floating_address=')
    assert.deepEqual(await listHolders(), [])
    for (const host of hosts)
      assert.equal(await host.docker('ps', '-aq', `--filter=name=${CONTAINER}`), '')
  })
})
