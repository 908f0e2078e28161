// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, afterEach, before, describe, test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { containerAddress, testCluster, untilState } from '../../support/cluster.ts'
import { buildDnsTools, DNS_TOOLS, digAnswers, untilLookup } from '../../support/dns.ts'
import { docker, removeContainers, TEST_LABEL } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { readLog } from '../../support/node.ts'

const MANAGED_RESOLV_CONF = /^# kept by serfnode.*\nnameserver 127\.0\.0\.1$/m

describe('the DNS server of a node', () => {
  const cluster = testCluster('no-dns')
  const network = `${cluster.cluster}-net`
  const own = cluster.container('own')
  let original = ''
  const label = `${TEST_LABEL}=${cluster.cluster}`
  const resolvConf = (container: string) => inside(container, 'cat', '/etc/resolv.conf')
  const warnings = async (): Promise<string[]> =>
    JSON.parse(await inside(own, 'cat', '/run/serfnode/status.json')).warnings
  const untilWarned = (pattern: RegExp) =>
    eventually(async () => assert.match((await warnings()).join('\n'), pattern))

  before(async () => {
    await buildDnsTools()
    const args = ['run', '--rm', '--label', label, BASE, 'cat', '/etc/resolv.conf']
    original = await docker(...args)
  })
  afterEach(() => removeContainers(cluster.cluster))
  after(() => cluster[Symbol.dispose]())

  test('can be turned off, which leaves resolv.conf unchanged', async () => {
    await cluster.start('own', { role: 'own', env: { SERFNODE_DNS: 'off' } })
    await inside(own, '/me')
    assert.equal(await resolvConf(own), original)
    assert.equal(await inside(own, 'sh', '-c', 'pidof dnsmasq || echo none'), 'none')
    await untilEqual(warnings, [])
  })

  test('turns off with a warning when a child exposes port 53', async () => {
    const child = { image: BASE, command: 'sleep 1d', init: true, expose: ['53/udp'] }
    await cluster.start('own', { yml: JSON.stringify({ children: [{ named: child }] }) })
    await untilState(cluster.child('own', 'named'), 'running')
    assert.equal(await resolvConf(own), original)
    await untilWarned(/DNS is off: child "named" has port 53; cluster names .* hosts file only/)
  })

  test('is off with a warning while another program uses port 53, and starts afterwards', async () => {
    const holder = `${cluster.cluster}-holder`
    await docker('run', '-d', '--init', '--name', holder, '--label', label, BASE, 'sleep', '1d')
    const listen =
      "require('dgram').createSocket('udp4').bind(53, '127.0.0.1'); setTimeout(() => {}, 1e8)"
    const args = ['--network', `container:${holder}`]
    const image = process.env.SERFNODE_IMAGE ?? 'serfnode'
    const other = `${cluster.cluster}-other`
    const node = ['--entrypoint', 'node', image, '-e', listen]
    await docker('run', '-d', '--init', '--name', other, '--label', label, ...args, ...node)
    await eventually(async () =>
      assert.match(await inside(other, 'cat', '/proc/net/udp'), /:0035 /),
    )
    await cluster.start('own', { role: 'own', args })
    await inside(own, '/me')
    await untilWarned(/DNS is off: another program listens on port 53/)
    assert.equal(await resolvConf(own), original)
    await docker('rm', '-f', other)
    await eventually(async () => assert.match(await resolvConf(own), MANAGED_RESOLV_CONF))
    await untilEqual(warnings, [])
  })

  test('is off with a warning when resolv.conf cannot be written', async () => {
    const path = join(cluster.folder, 'resolv.conf')
    writeFileSync(path, 'nameserver 192.0.2.53\n')
    const args = ['-v', `${path}:/etc/resolv.conf:ro`]
    await cluster.start('own', { role: 'own', args })
    await untilWarned(/DNS is off: \/etc\/resolv\.conf cannot be written: EROFS/)
    await untilEqual(() => inside(own, 'sh', '-c', 'pidof dnsmasq || echo none'), 'none')
    assert.doesNotMatch(await readLog(own), /dns watch/)
  })

  test('restores the resolv.conf of a container whose network it shares, even after a killed node', async () => {
    const holder = `${cluster.cluster}-holder`
    await docker('run', '-d', '--init', '--name', holder, '--label', label, BASE, 'sleep', '1d')
    const servers = async (text: Promise<string>) => (await text).match(/^nameserver .*$/gm)
    const before = await servers(resolvConf(holder))
    const options = { role: 'own', args: ['--network', `container:${holder}`] }
    for (const command of ['kill', 'stop']) {
      await cluster.start('own', options)
      await eventually(async () => {
        assert.match(await resolvConf(holder), MANAGED_RESOLV_CONF)
        const upstream = inside(own, 'cat', '/run/serfnode/dns/upstream')
        assert.deepEqual(await servers(upstream), before)
      })
      await docker(command, own)
      await docker('rm', '-v', own)
    }
    await untilEqual(() => servers(resolvConf(holder)), before)
  })

  test('leaves no dangling resolv.conf after a stop, start or restart', async () => {
    await cluster.start('own', { role: 'own' })
    await eventually(async () => assert.match(await resolvConf(own), MANAGED_RESOLV_CONF))
    for (const command of ['stop', 'restart', 'kill']) {
      await docker(command, own)
      if (command !== 'restart') {
        const path = await docker('inspect', '-f', '{{.ResolvConfPath}}', own)
        const copy = ['--rm', '--label', label, '-v', `${path}:/left:ro`, BASE, 'cat', '/left']
        const leftover = await docker('run', ...copy)
        // A killed node cannot clean up, but Docker recreates the file at the next start.
        if (command === 'stop') assert.equal(leftover, original)
        await docker('start', own)
      }
      await inside(own, '/me')
      await eventually(async () => assert.match(await resolvConf(own), MANAGED_RESOLV_CONF))
      assert.equal(await inside(own, 'cat', '/run/serfnode/dns/resolv.conf'), original)
      await untilLookup(own, 'getent', 'oldest.own.serf', [await containerAddress(own)])
    }
  })

  test('is not put back into resolv.conf by an agent that is still running during shutdown', async () => {
    await cluster.start('own', { role: 'own' })
    await eventually(async () => assert.match(await resolvConf(own), MANAGED_RESOLV_CONF))
    // Between these two steps a real node stops Serf, which takes longer than the agent's check interval.
    const restore = 'touch /run/serfnode/stopping; sleep 2; /usr/lib/serfnode/resolv-conf-back'
    await inside(own, 'sh', '-c', restore)
    assert.equal(await resolvConf(own), original)
    // Longer than the agent's check interval of one second.
    await pause(2_000)
    assert.equal(await resolvConf(own), original)
  })

  test('forwards container names to the DNS server of their Docker network', async () => {
    await docker('network', 'create', '--label', label, network)
    const neighbour = `${cluster.cluster}-neighbour`
    const args = ['--network', network]
    await docker(
      'run',
      '-d',
      '--init',
      '--name',
      neighbour,
      '--label',
      label,
      ...args,
      BASE,
      'sleep',
      '1d',
    )
    const yml = JSON.stringify({ children: [{ tools: { image: DNS_TOOLS, init: true } }] })
    await cluster.start('own', { role: 'own', yml, args })
    const child = cluster.child('own', 'tools')
    await untilState(child, 'running')
    for (const libc of ['glibc', 'musl'] as const) {
      await untilLookup(child, libc, neighbour, [await containerAddress(neighbour)])
      await untilLookup(child, libc, 'own.serf', [await containerAddress(own)])
    }
    assert.match(await resolvConf(child), /nameserver 127\.0\.0\.1\n(.*\n)*options ndots:0/)
    // Docker's answers are not cached, because a container's address can change at any time.
    await docker('rm', '-f', neighbour)
    await untilEqual(() => digAnswers(child, neighbour), [])
  })
})
