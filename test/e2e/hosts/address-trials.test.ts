// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { HOST_ENV, HOST_VOLUME } from '../../../src/operations/hosts/host-node.ts'
import { HOST_NODE } from '../../../src/runtime/labels.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'
import { fillEngineDisk } from '../../support/lab/engine-faults.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { addIpv6, ipv6Address } from '../../support/lab/server-networks.ts'
import { run, runForMessages, untilSettled, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { listAddresses, refusal, secondAddress, untilServed, WEB_ON_H1 } from './address-steps.ts'

const shell = (host: LabHost, script: string) => host.exec(['sh', '-ec', script])

describe('trying the addresses of hosts', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let h3: LabHost
  let h4: LabHost
  const moveH2 = () => ['host', 'address', 'h2', secondAddress(h2)]

  before(async () => {
    lab = await openLab({ hosts: 4, images: [IMAGE, BASE] })
    ;[h1, h2, h3, h4] = [lab.host('h1'), lab.host('h2'), lab.host('h3'), lab.host('h4')]
    await installSshKey(h1, await openSsh(lab))
    await up(h1, WEB_ON_H1)
  })
  after(() => lab?.close())

  test('a first host that has only IPv6 is named, and not the other machine', async (t) => {
    const route = await shell(h1, 'ip route show default')
    await addIpv6(h2)
    await addIpv6(h1, { only: true })
    t.after(() => shell(h1, `ip address add ${h1.address}/24 dev eth0; ip route add ${route}`))
    const messages = await refusal(h1, 'host', 'add', `[${ipv6Address(h2)}]`, '--accept-new')
    assert.match(messages, /this host has no IPv4 address, and IPv6-only hosts are not supported/)
    assert.equal(await h2.docker('ps', '-aq'), '')
  })

  test('two machines can be added at once, and doctor passes all three', async () => {
    await Promise.all([h2, h3].map((host) => run(h1, 'host', 'add', host.address)))
    await untilSettled(h1, 3)
    for (const host of [h2, h3]) await untilServed(host)
    await run(h1, 'doctor')
  })

  test('a host with a full disk holds up a change of address, but no new host', async (t) => {
    for (const host of [h1, h2, h3])
      await shell(host, `ip address add ${secondAddress(host)}/24 dev eth0`)
    t.after(await fillEngineDisk(h3))
    assert.match(await refusal(h1, ...moveH2()), /h3 could not try 10\.76\.0\.2, so h2 keeps/)
    const messages = await runForMessages(h1, 'host', 'add', h4.address)
    assert.match(messages, new RegExp(`^warning: h3 could not try ${h4.address}$`, 'm'))
    await untilServed(h4)
  })

  test('a node with -p at an address can change it once it is started without, as advised', async () => {
    await shell(h4, `ip address add ${secondAddress(h4)}/24 dev eth0`)
    const restart = async (...flags: string[]) => {
      const env = [...HOST_ENV, `PEER=${await run(h1, 'token')}`].flatMap((each) => ['-e', each])
      await shell(h2, `docker stop -t 60 ${HOST_NODE}; docker rm ${HOST_NODE}`)
      const options = ['--name', HOST_NODE, '-v', HOST_VOLUME, ...SOCKET, ...env, ...flags]
      await h2.docker('run', '-d', ...options, IMAGE)
      for (const host of [h2, h1]) await untilSettled(host, 4)
    }
    await restart(...['tcp', 'udp'].flatMap((type) => ['-p', `${h2.address}:7946:7946/${type}`]))
    assert.match(await refusal(h1, ...moveH2()), /started with -p.*same volume, and without -p/s)
    await restart()
    await run(h1, ...moveH2())
    const addresses = await listAddresses(h1)
    assert.deepEqual([addresses.length, addresses[1]], [4, 'h2 10.76.0.2 10.76.0.2'])
    await untilServed(h2)
  })
})
