// @test tier=slow needs=docker,wireguard

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { snippet } from '../../support/docs.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import { followGuide } from '../../support/lab/follow-guide.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  addIpv6,
  ipv6Address,
  natAddress,
  putBehindNat,
} from '../../support/lab/server-networks.ts'
import { run, untilSettled, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { installSudo } from '../../support/lab/sudo.ts'
import { describeVpn, makeVpnKey, startVpn, stopVpn } from '../../support/lab/vpn.ts'
import { listAddresses, memberName, refusal, untilServed, WEB_ON_H1 } from './address-steps.ts'

const ON_VPN = ['h1 10.8.0.1 10.8.0.1', 'h2 10.8.0.2 10.8.0.2']
const BEHIND_NAT = /is behind NAT.*masquerading NAT.*not supported.*docs\/operate\/vpn\.md/s
const WAITING = /no interface of this host has 10\.8\.0\.2, so the node waits/

describe('a machine that needs a VPN', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let keyOfH1: string
  const status = async (node = 'serfnode-host') =>
    (await h2.tryExec(['docker', 'exec', node, 'serfnode', 'status'])).stdout.replace(/\s+/g, ' ')
  const inventory = () =>
    h2.exec(['sh', '-c', 'docker ps -aq; docker images -q; docker volume ls -q'])
  const untilHealed = async () => {
    await untilEqual(() => listAddresses(h1), ON_VPN)
    await untilSettled(h1, 2)
    await untilServed(h2)
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await installSshKey(h1, await openSsh(lab, [{ name: 'ops', password: 'unused' }]))
    await installSudo(h2, 'ops')
    await h1.write('/srv/home/root/.ssh/config', 'StrictHostKeyChecking accept-new\n')
    await h2.docker('rmi', IMAGE)
    await addIpv6(h1)
    await up(h1, WEB_ON_H1)
  })
  after(() => lab?.close())

  test('is refused if it has only IPv6', async () => {
    await addIpv6(h2, { only: true })
    const messages = await refusal(h1, 'host', 'add', `[${ipv6Address(h2)}]`)
    assert.match(messages, /IPv6-only hosts are not supported.*docs\/operate\/vpn\.md/s)
    assert.doesNotMatch(messages, /undoing/)
  })

  test('is refused behind masquerading NAT, before anything is sent to it', async () => {
    await putBehindNat(lab, h2, 'masquerade')
    const messages = await refusal(h1, 'host', 'add', natAddress(h2))
    assert.match(messages, BEHIND_NAT)
    assert.doesNotMatch(messages, /sent serfnode|undoing/)
  })

  test('is refused there before Docker is installed, for root and for a user with sudo', async (t) => {
    // Without apt-get, a command that goes on cannot change this machine.
    const list = 'realpath $(type -aP docker apt-get) | sort -u'
    for (const program of (await h2.exec(['bash', '-ec', list])).split('\n')) {
      await h2.exec(['mount', '--bind', '/etc/passwd', program])
      t.after(() => h2.exec(['umount', program]))
    }
    for (const user of ['root', 'ops']) {
      const messages = await refusal(h1, 'host', 'add', `${user}@${natAddress(h2)}`, '--docker')
      assert.match(messages, BEHIND_NAT)
      assert.doesNotMatch(messages, /install/)
    }
  })

  test('is refused after the trial if it cannot watch its packets, and both machines are as before', async () => {
    const before = await inventory()
    await h2.exec(['mount', '--bind', '/bin/false', '/usr/bin/perl'])
    const messages = await refusal(h1, 'host', 'add', natAddress(h2))
    await h2.exec(['umount', '/usr/bin/perl'])
    assert.match(messages, /sent serfnode/)
    assert.match(messages, BEHIND_NAT)
    assert.equal(await inventory(), before)
    assert.deepEqual(await listAddresses(h1), ['h1 - -'])
  })

  test('joins from there by the steps of the guide', async () => {
    keyOfH1 = await makeVpnKey(h1)
    await describeVpn(h1, { peer: h2, key: await makeVpnKey(h2) })
    await describeVpn(h2, { peer: h1, key: keyOfH1, endpoint: h1.address })
    for (const host of lab.hosts) await startVpn(host)
    await followGuide(h1, snippet('operate/vpn.md', 'Add the host', 'sh'), [])
    await untilHealed()
  })

  test('keeps its address while the VPN is away, and a node that starts then finds it later', async () => {
    const [member, token] = [await memberName(h2), await run(h1, 'token')]
    await stopVpn(h2)
    await untilMatch(status, WAITING)
    assert.match(
      (await commandOn(h2, ['doctor'])).stdout,
      /h2: node: no interface has .*10\.8\.0\.2/,
    )
    await startNode(h2, { role: 'late', env: { PEER: token } })
    await untilMatch(() => status('late'), /reach hosts 192\.168\.12\.10:/)
    await startVpn(h2)
    await untilMatch(() => status('late'), /reach hosts 10\.8\.0\.2:/)
    await h2.docker('stop', 'late')
    await untilHealed()
    assert.equal(await memberName(h2), member)
    await untilEqual(async () => WAITING.test(await status()), false)
  })

  test('heals after a boot on which the VPN comes up after Docker, over IPv6', async () => {
    await lab.kill('h2')
    await lab.boot('h2')
    await untilMatch(status, WAITING)
    assert.match((await commandOn(h2, ['doctor'])).stdout, /h2: node: .*10\.8\.0\.2/)
    assert.doesNotMatch(await h2.docker('ps', '--format', '{{.Ports}}'), /0\.0\.0\.0:7\d+/)
    await addIpv6(h2, { only: true })
    await describeVpn(h2, { peer: h1, key: keyOfH1, endpoint: `[${ipv6Address(h1)}]` })
    await startVpn(h2)
    await untilHealed()
  })
})
