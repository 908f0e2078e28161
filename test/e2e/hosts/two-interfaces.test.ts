// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  addPublicInterface,
  denyIncoming,
  publicAddress,
} from '../../support/lab/server-networks.ts'
import { replicasOn, run, SHOP_FILE, serving, untilSettled, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { ENV, listAddresses, memberName, refusal, untilServed, WEB_ON_H1 } from './address-steps.ts'

const PORTS = [7946, 7947, 7840]
const PROJECT = {
  services: {
    ...WEB_ON_H1.services,
    spread: { ...serving('spread'), image: BASE, deploy: { replicas: 2 } },
  },
}

/** The cluster's TCP ports that accept a connection from `from`. */
const openPorts = async (from: LabHost, address: string): Promise<number[]> => {
  const connect = (port: number) =>
    from.tryExec(['bash', '-c', `exec 3<>/dev/tcp/${address}/${port}`], { timeoutMs: 3_000 })
  const results = await Promise.all(PORTS.map(connect))
  return PORTS.filter((_, index) => results[index]?.code === 0)
}

describe('servers with a public and a private interface, and a firewall', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let replicas: string[]
  const onPrivate = () => lab.hosts.map(({ name, address }) => `${name} ${address} ${address}`)

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await installSshKey(h1, await openSsh(lab))
    for (const host of lab.hosts) {
      await addPublicInterface(lab, host)
      await denyIncoming(host)
    }
    await up(h1, WEB_ON_H1)
  })
  after(() => lab?.close())

  test('host add moves the first host to the private network, although it had a token', async () => {
    assert.deepEqual(await listAddresses(h1), ['h1 - -'])
    await run(h1, 'token')
    assert.deepEqual(await listAddresses(h1), [`h1 ${publicAddress(h1)} all`])
    await run(h1, 'host', 'add', h2.address)
    await untilServed(h2)
    assert.deepEqual(await listAddresses(h1), onPrivate())
    await up(h1, PROJECT)
    await untilSettled(h1, 2)
    replicas = await replicasOn(lab.hosts)
  })

  test("the cluster's ports are closed at the public addresses, and a service's port is open", async () => {
    for (const [from, to] of [
      [h1, h2],
      [h2, h1],
    ] as const) {
      assert.deepEqual(await openPorts(from, to.address), PORTS)
      assert.deepEqual(await openPorts(from, publicAddress(to)), [])
      assert.equal(await to.docker('port', 'serfnode-tunnel'), `7840/udp -> ${to.address}:7840`)
      const url = `${publicAddress(to)}:8080`
      assert.match(await from.exec(['curl', '-sS', '--noproxy', '*', '-m', '30', url]), /^web /)
    }
  })

  test('cluster_bind opens and closes them, and no node leaves the cluster', async () => {
    const members = await Promise.all(lab.hosts.map((host) => memberName(host)))
    await run(h1, 'host', 'set', 'cluster_bind=all')
    assert.deepEqual(await openPorts(h1, publicAddress(h2)), PORTS)
    assert.deepEqual(await openPorts(h2, publicAddress(h1)), PORTS)
    await run(h1, 'host', 'set', 'cluster_bind=')
    assert.deepEqual(await listAddresses(h1), onPrivate())
    await run(h1, 'host', 'set', 'cluster_bind=address')
    assert.deepEqual(await openPorts(h1, publicAddress(h2)), [])
    assert.deepEqual(await openPorts(h2, publicAddress(h1)), [])
    assert.deepEqual(await Promise.all(lab.hosts.map((host) => memberName(host))), members)
    await untilServed(h2)
    await untilSettled(h1, 2)
  })

  test('a second node on a host is reached from there once the firewall accepts the bridges', async (t) => {
    await startNode(h2, { role: 'second', env: { PEER: await run(h1, 'token') } })
    t.after(() => h2.exec(['sh', '-ec', 'docker stop second; docker rm -v second']))
    const status = async () =>
      (await h2.tryExec(['docker', 'exec', 'second', 'serfnode', 'status'])).stdout
    const UNREACHABLE = /is\s+not\s+reachable\s+from\s+h2/
    await untilMatch(status, UNREACHABLE)
    // What the commands of docs/reference/addresses-and-ports.md make ufw add.
    const change = (action: string) => {
      const rule = 'INPUT -i $bridge -p $proto -m multiport --dports 7840:7843,7946:7953 -j ACCEPT'
      const loop = `for bridge in docker0 br-+; do for proto in tcp udp; do iptables -w ${action} ${rule}; done; done`
      return h2.exec(['sh', '-ec', loop])
    }
    await change('-I')
    t.after(() => change('-D'))
    await eventually(async () => {
      const text = await status()
      assert.match(text, /reach\s+hosts/)
      assert.doesNotMatch(text, UNREACHABLE)
    })
  })

  test('an address that the other host cannot reach is refused', async () => {
    await h2.exec(['ip', 'address', 'add', '10.76.1.1/32', 'dev', 'lo'])
    const messages = await refusal(h1, 'host', 'address', 'h2', '10.76.1.1')
    assert.match(messages, /h1 cannot connect to 10\.76\.1\.1:7946, so h2 keeps its address/)
    assert.deepEqual(await listAddresses(h1), onPrivate())
  })

  test('up names the command that replaces SERF_IP, which moves each host and no replica', async () => {
    const env = { ...ENV, SERF_IP: publicAddress(h1) }
    const { stderr } = await commandOn(h1, ['up', '-f', SHOP_FILE], env)
    const advice = /SERF_IP is ignored.*run: serfnode (.*)/.exec(stderr)?.[1] ?? stderr
    await run(h1, ...advice.split(' '))
    const moved = await commandOn(h1, ['host', 'address', 'h2', publicAddress(h2)], ENV)
    assert.match(moved.stderr, /ports of h2 are now open at a public address.*h2 is at/s)
    const onPublic = lab.hosts.map(
      (host) => `${host.name} ${publicAddress(host)} ${publicAddress(host)}`,
    )
    await untilEqual(() => listAddresses(h1), onPublic)
    await lab.cut({ host: 'h2', how: 'input' })
    await untilServed(h2)
    await untilSettled(h1, 2)
    assert.deepEqual(await replicasOn(lab.hosts), replicas)
    await lab.heal()
  })

  test('the address outlasts a restart of the node, until it is automatic again', async () => {
    await run(h2, 'host', 'address', 'h2', h2.address)
    await h2.docker('restart', 'serfnode-host')
    await untilEqual(async () => (await listAddresses(h1))[1], `h2 ${h2.address} ${h2.address}`)
    await untilSettled(h1, 2)
    await run(h1, 'host', 'address', 'h2', 'auto')
    assert.match((await listAddresses(h1))[1] ?? '', new RegExp(`^h2 ${publicAddress(h2)} `))
    await untilServed(h2)
  })

  test('hosts that have lost the private network for good meet again by the advice', async () => {
    for (const host of lab.hosts) await run(h1, 'host', 'address', host.name, host.address)
    for (const host of lab.hosts) await host.exec(['ip', 'address', 'flush', 'dev', 'eth0'])
    for (const host of lab.hosts) {
      const status = () => host.tryExec(['docker', 'exec', 'serfnode-host', 'serfnode', 'status'])
      const advice = new RegExp(`serfnode\\s+host\\s+address\\s+${host.name}\\s+ADDRESS`)
      await untilMatch(async () => (await status()).stdout, advice)
      await untilMatch(() => run(host, 'host', 'ls'), /unreachable/)
      const argv = ['host', 'address', host.name, publicAddress(host)]
      const { code, stderr } = await commandOn(host, argv, ENV)
      assert.equal(code, 0, stderr)
      assert.match(stderr, /connect it again with: serfnode host add/)
    }
    await run(h1, 'host', 'add', publicAddress(h2), '--accept-new')
    await untilServed(h2)
    await untilSettled(h1, 2)
  })
})
