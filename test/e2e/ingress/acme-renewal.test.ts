// @test tier=proof needs=docker,pebble
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { echoing } from '../../support/ingress.ts'
import {
  formAcmeCluster,
  readNodeLog,
  type ThreeHosts,
  untilCertificate,
} from '../../support/lab/acme-lab.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabReceiver, startReceiver } from '../../support/lab/receiver.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { untilSettled, up } from '../../support/lab/shop.ts'
import { type Pebble, startPebble } from '../../support/pebble.ts'

const SHOP = 'shop.example.test'

const isOrdering = async (host: LabHost): Promise<boolean> =>
  (await readNodeLog(host)).match(/(?:ordering|got|not get) a certificate/g)?.at(-1) ===
  'ordering a certificate'

describe('certificates that last a minute, on three hosts', { skip: noLab() }, () => {
  let lab: Lab
  let pebble: Pebble
  let hosts: ThreeHosts
  let receiver: LabReceiver

  const untilServed = (on: readonly LabHost[], old?: string) => untilCertificate(lab, SHOP, on, old)

  before(async () => {
    lab = await openLab({ hosts: 4 })
    pebble = await startPebble({ host: lab.host('h4'), lifetimeS: 60 })
    receiver = await startReceiver(lab.host('h4'))
    hosts = await formAcmeCluster(lab, pebble)
    await pebble.point(SHOP, hosts[2].address)
    const alerts = { webhook: `${receiver.url}/hook`, resolve_after: '3s' }
    await up(hosts[2], { 'x-serfnode': { alerts }, services: { web: echoing('v1', SHOP) } })
  })
  after(async () => {
    await pebble?.close()
    await lab?.close()
  })

  test('are renewed with ARI', async () => {
    await untilServed(hosts, await untilServed(hosts))
    assert.match(pebble.log(), /GET \S+renewalInfo.*is a replacement of/s)
  })

  test('are renewed on both sides of a partition, and are the same after it', async () => {
    const [first, ...others] = hosts
    await lab.split(
      [first.name],
      others.map(({ name }) => name),
    )
    await Promise.all(
      [[first], others].map(async (side) => untilServed(side, await untilServed(side))),
    )
    await lab.heal()
    await untilSettled(first, 3)
    await untilServed(hosts)
  })

  test('are renewed when the ordering host loses power', async () => {
    pebble.freeze()
    const orderer = await eventually(
      async () =>
        hosts[(await Promise.all(hosts.map(isOrdering))).indexOf(true)] ??
        assert.fail('no host is ordering'),
      { every: 1_000 },
    )
    await lab.kill(orderer.name)
    const survivors = hosts.filter((host) => host !== orderer)
    await pebble.point(SHOP, survivors[1]!.address)
    const seen = pebble.log().length
    pebble.thaw()
    await eventually(
      async () => {
        const serial = (await untilServed(survivors)).replace(/^serial=0*/, '')
        assert.match(
          pebble.log().slice(seen),
          new RegExp(`Issued certificate serial 0*${serial}`, 'i'),
        )
      },
      { every: 1_000 },
    )
  })

  test('cause an alert that names the dead host to which DNS points', async () => {
    const dead = hosts[(await Promise.all(hosts.map((host) => host.isOn()))).indexOf(false)]!
    await pebble.point(SHOP, dead.address)
    await untilMatch(
      async () => (await receiver.requests('/hook')).map(({ body }) => body).join('\n'),
      new RegExp(`could not be renewed.*points to ${dead.name} at ${dead.address}, which is down`),
    )
  })
})
