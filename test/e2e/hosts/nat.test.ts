// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilEqual } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { denyIncoming, natAddress, putBehindNat } from '../../support/lab/server-networks.ts'
import { run, untilSettled, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { listAddresses, refusal, untilServed, WEB_ON_H1 } from './address-steps.ts'

describe('servers behind 1:1 NAT, with a firewall', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const add = () => ['host', 'add', natAddress(h2), '--accept-new']
  const expected = () => lab.hosts.map((host) => `${host.name} ${natAddress(host)} all`)

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await installSshKey(h1, await openSsh(lab))
    for (const host of lab.hosts) {
      await putBehindNat(lab, host, '1:1')
      await denyIncoming(host)
    }
    await up(h1, WEB_ON_H1)
  })
  after(() => lab?.close())

  test('a first host that accepts no connection is named, and nothing is opened', async () => {
    const rule = ['DOCKER-USER', '-i', 'eth0', '-p', 'tcp', '--syn', '-j', 'DROP']
    await h1.exec(['iptables', '-w', '-I', ...rule])
    const messages = await refusal(h1, ...add())
    await h1.exec(['iptables', '-w', '-D', ...rule])
    assert.match(
      messages,
      /cannot connect to this host at 198\.51\.100\.11 .*this host is behind NAT/,
    )
    assert.deepEqual(await listAddresses(h1), ['h1 - -'])
    assert.equal(await h2.docker('ps', '-aq'), '')
  })

  test('a single host does not take an address that no interface has, since none can try it', async () => {
    const messages = await refusal(h1, 'host', 'address', 'h1', natAddress(h1))
    assert.match(messages, /no other host can try 198\.51\.100\.11, so h1 keeps its address/)
    assert.deepEqual(await listAddresses(h1), ['h1 - -'])
  })

  test('host add gives both hosts their public addresses, with no variable', async () => {
    await run(h1, ...add())
    await untilServed(h2)
    assert.deepEqual(await listAddresses(h1), expected())
  })

  test('they keep them when their nodes restart', async () => {
    await Promise.all(lab.hosts.map((host) => host.docker('restart', 'serfnode-host')))
    await untilSettled(h1, 2)
    await untilEqual(() => listAddresses(h1), expected())
    await untilServed(h2)
  })
})
