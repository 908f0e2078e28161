// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, SHOP_FILE, untilSettled } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { buildRelease, RELEASES, type Release } from '../../support/released.ts'
import {
  ENV,
  listAddresses,
  refusal,
  secondAddress,
  untilServed,
  WEB_ON_H1,
} from '../hosts/address-steps.ts'
import { command, NEW_CLI, stopNodes, upgradeStopped } from './steps.ts'

const OLD_IMAGE = 'sntest-addresses-old'
const NEW_IMAGE = 'sntest-addresses-new'

describe('the addresses of hosts that have joined with version 1.1.0', { skip: noLab() }, () => {
  let release: Release
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let h3: LabHost

  before(async () => {
    release = await buildRelease(RELEASES.networks, OLD_IMAGE)
    lab = await openLab({ hosts: 3, images: [IMAGE, OLD_IMAGE, BASE] })
    ;[h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    for (const host of lab.hosts)
      await host.exec(['ip', 'address', 'add', `${secondAddress(host)}/24`, 'dev', 'eth0'])
    await installSshKey(h1, await openSsh(lab))
    await h1.docker('tag', IMAGE, NEW_IMAGE)
    await h1.docker('tag', OLD_IMAGE, 'serfnode')
    await h2.docker('tag', IMAGE, NEW_IMAGE)
    await h2.docker('rmi', IMAGE)
    await h1.write(SHOP_FILE, JSON.stringify(WEB_ON_H1))
    await command(release.cli, h1)('up', '-f', SHOP_FILE)
    await command(release.cli, h1)('host', 'add', h2.address)
    await stopNodes([h1, h2])
    await Promise.all([h1, h2].map((host) => upgradeStopped(host, NEW_IMAGE)))
    await untilSettled(h1, 2)
  })
  after(async () => {
    await lab?.close()
    await release?.remove()
  })

  test('upgraded hosts listen at all addresses, as before', async () => {
    assert.deepEqual(await listAddresses(h1), [`h1 ${h1.address} all`, `h2 ${h2.address} all`])
    await run(h1, 'host', 'address', 'h1', secondAddress(h1))
    await untilSettled(h1, 2)
    assert.equal((await listAddresses(h1))[0], `h1 ${secondAddress(h1)} all`)
  })

  test('cluster_bind names a host that has -p, and the command that binds its ports', async () => {
    const messages = await refusal(h1, 'host', 'set', 'cluster_bind=address')
    const advice = /h2: cluster_bind does not apply.* serfnode (host add [\d.]+)/.exec(messages)
    await run(h1, ...(advice?.[1] ?? assert.fail(messages)).split(' '), '--accept-new')
    await run(h1, 'host', 'set', 'cluster_bind=address')
    assert.deepEqual(await listAddresses(h1), ['h1 10.76.0.1 10.76.0.1', 'h2 10.76.0.2 10.76.0.2'])
    await untilServed(h2)
  })

  test('host add says so if the given address is filtered, and it takes another', async () => {
    const filtered = ['-m', 'conntrack', '--ctorigdst', h3.address, '-j', 'DROP']
    await h3.exec(['iptables', '-w', '-I', 'DOCKER-USER', ...filtered])
    const { code, stderr } = await commandOn(h1, ['host', 'add', h3.address], ENV)
    assert.equal(code, 0, stderr)
    assert.match(stderr, new RegExp(`connect to ${h3.address}, .* uses ${secondAddress(h3)};`))
    await untilServed(h3)
    await h3.exec(['iptables', '-w', '-D', 'DOCKER-USER', ...filtered])
    const advice = /change that with: serfnode (host address NAME \S+)/.exec(stderr)?.[1] ?? stderr
    await run(h1, ...advice.replace('NAME', 'h3').split(' '))
    assert.equal((await listAddresses(h1))[2], `h3 ${h3.address} ${h3.address}`)
    await untilServed(h3)
  })

  test('host add reads a token from a pipe', async () => {
    const cli = `env -u DOCKER_HOST HOME=${ENV.HOME} TMPDIR=${ENV.TMPDIR} node ${NEW_CLI}`
    const script = `${cli} host add ${h3.address} --token-file <(${cli} token) 2>&1`
    assert.match(await h1.exec(['bash', '-ec', script]), /h3 has joined the cluster/)
  })
})
