// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { containerAddress, testCluster, untilMembers, untilState } from '../../support/cluster.ts'
import {
  buildDnsTools,
  DNS_TOOLS,
  dig,
  digAnswers,
  lookUp,
  lookUpFor,
  untilLookup,
} from '../../support/dns.ts'
import { docker, TEST_LABEL } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { killServices, readLog, servicePid } from '../../support/node.ts'

const LIBCS = ['glibc', 'musl'] as const

describe('cluster DNS in a child of an ordinary image', () => {
  const cluster = testCluster('dns')
  const upstream = `${cluster.cluster}-upstream`
  let child = ''
  let node = ''
  let webs: string[] = []
  let nodeAddress = ''

  before(async () => {
    await buildDnsTools()
    const label = `${TEST_LABEL}=${cluster.cluster}`
    const serve = ['--keep-in-foreground', '--no-resolv', '--local=/up.example/']
    for (const name of ['any', 'searched']) {
      serve.push(`--host-record=${name}.up.example,192.0.2.7`)
    }
    await docker(
      'run',
      '-d',
      '--name',
      upstream,
      '--label',
      label,
      '--entrypoint',
      'dnsmasq',
      IMAGE,
      ...serve,
      '--log-queries',
      '--log-facility=-',
    )
    const yml = JSON.stringify({
      children: [
        { tools: { image: DNS_TOOLS, init: true, expose: ['8080', '9/udp', '3000-3090'] } },
      ],
    })
    const args = ['--dns', await containerAddress(upstream), '--dns-search', 'up.example']
    node = await cluster.start('own', { role: 'own', env: { NODE_NAME: 'own-1' }, yml, args })
    child = cluster.child('own', 'tools')
    await untilState(child, 'running')
    webs = []
    for (const name of ['web-1', 'web-2', 'web-3']) {
      const web = await cluster.start(name, { role: 'web', env: { NODE_NAME: name } })
      // Wait until this one is up, so that the next one is younger.
      await inside(web, '/me')
      webs.push(web)
    }
    await untilMembers(node, 4)
    nodeAddress = await containerAddress(node)
    const addresses = await Promise.all(webs.map(containerAddress))
    await untilLookup(child, 'glibc', 'web.serf', addresses)
    // Each of these records has its own source or is updated later.
    await untilEqual(() => digAnswers(child, 'oldest.web.serf'), addresses.slice(0, 1))
    for (const query of ['_8080._tcp.own.serf SRV', 'web-3.node.serf TXT']) {
      await untilEqual(async () => (await dig(child, ...query.split(' '))).status, 'NOERROR')
    }
  })
  after(() => cluster[Symbol.dispose]())

  test('a role resolves to all live members in rotation, and `oldest` to the oldest', async () => {
    const addresses = await Promise.all(webs.map(containerAddress))
    assert.deepEqual(await digAnswers(child, 'web.serf'), [...addresses].sort())
    assert.deepEqual(await digAnswers(child, 'oldest.web.serf'), addresses.slice(0, 1))
    assert.deepEqual(await digAnswers(child, 'WEB-2.node.SERF'), [addresses[1]])
    const firsts = new Set<string | undefined>()
    for (let turn = 0; turn < 6; turn++) firsts.add((await dig(child, 'web.serf')).answers[0])
    assert.equal(firsts.size, 3)
  })

  test('an address resolves back to the name of its node', async () => {
    const address = await containerAddress(webs[2] ?? '')
    assert.deepEqual(await digAnswers(child, '-x', address), ['web-3.node.serf.'])
    const [, name] = (await inside(child, 'getent', 'hosts', address)).split(/\s+/)
    assert.equal(name, 'web-3.node.serf')
  })

  test('SRV has the ports, TXT the tags, over UDP and TCP', async () => {
    for (const transport of ['+notcp', '+tcp']) {
      const srv = await digAnswers(child, transport, '_8080._tcp.own.serf', 'SRV')
      assert.deepEqual(srv, ['0 1 8080 own-1.node.serf.'])
      assert.deepEqual(await digAnswers(child, transport, '_9._udp.own.serf', 'SRV'), [
        '0 1 9 own-1.node.serf.',
      ])
      const texts = await digAnswers(child, transport, 'web-1.node.serf', 'TXT')
      assert.ok(texts.includes('"role=web"') && texts.includes('"name=web-1"'), texts.join())
    }
  })

  test('an answer too long for UDP is truncated, and complete over TCP through every hop', async () => {
    const truncated = await dig(child, '+noedns', '+ignore', 'own-1.node.serf', 'TXT')
    assert.match(truncated.text, /flags:[^;]* tc /)
    assert.deepEqual(truncated.answers, [])
    const { answers } = await dig(child, '+noedns', 'own-1.node.serf', 'TXT')
    assert.ok(answers.join().length > 512, answers.join())
  })

  test('a missing record type gives NOERROR, and a missing name NXDOMAIN', async () => {
    for (const query of [
      ['web.serf', 'AAAA'],
      ['web.serf', 'TXT'],
      ['web-1.node.serf', 'AAAA'],
      ['_8080._tcp.own.serf', 'A'],
      ['node.serf', 'A'],
    ]) {
      const { status, answers } = await dig(child, ...query)
      assert.deepEqual([status, answers], ['NOERROR', []], query.join(' '))
    }
    for (const query of [
      ['nobody.serf', 'A'],
      ['nobody.serf', 'AAAA'],
      ['_80._tcp.own.serf', 'SRV'],
    ]) {
      assert.equal((await dig(child, ...query)).status, 'NXDOMAIN', query.join(' '))
    }
  })

  test('no TTL exceeds five seconds', async () => {
    for (const query of ['web.serf', 'nobody.serf', 'web-1.node.serf TXT']) {
      const { text } = await dig(child, ...query.split(' '))
      const ttls = text.match(/(?<=^\S+\s+)\d+(?=\s+IN\s)/gm) ?? []
      assert.ok(ttls.length > 0, text)
      for (const ttl of ttls) assert.ok(Number(ttl) <= 5, text)
    }
  })

  test('the resolvers of glibc and musl find existing names, and no others', async () => {
    const addresses = (await Promise.all(webs.map(containerAddress))).sort()
    for (const libc of LIBCS) {
      assert.deepEqual(await lookUp(child, libc, 'web.serf'), addresses)
      assert.deepEqual(await lookUp(child, libc, 'oldest.web.serf'), [
        await containerAddress(webs[0] ?? ''),
      ])
      assert.deepEqual(await lookUp(child, libc, 'nobody.serf'), [])
    }
    assert.equal((await dig(child, 'nobody.serf')).status, 'NXDOMAIN')
  })

  test('other names go to the original servers of the container, with its search domains', async () => {
    assert.deepEqual(await digAnswers(child, 'any.up.example'), ['192.0.2.7'])
    for (const libc of LIBCS) {
      assert.deepEqual(await lookUp(child, libc, 'any.up.example'), ['192.0.2.7'])
      assert.deepEqual(await lookUp(child, libc, 'searched'), ['192.0.2.7'])
    }
  })

  test('names in the zone are never forwarded', async () => {
    const log = await readLog(upstream)
    assert.match(log, /any\.up\.example/)
    assert.doesNotMatch(log, /query\[\w+\] \S+\.serf from/)
  })

  test('the server listens only on loopback', async () => {
    const outside = await dig(child, `@${nodeAddress}`, 'web.serf')
    assert.match(outside.status, /refused/)
  })

  test('dnsmasq runs under its own user, without groups and capabilities', async () => {
    for (const service of ['dns', 'dns-zone'] as const) {
      const status = await inside(node, 'cat', `/proc/${await servicePid(node, service)}/status`)
      assert.match(status, /^Uid:\s+60001\s+60001\s+60001\s+60001$/m)
      assert.match(status, /^Gid:\s+60001\s+60001\s+60001\s+60001$/m)
      assert.match(status, /^Groups:\s*$/m)
      assert.match(status, /^CapEff:\s+0+$/m)
    }
  })

  test('names resolve while the agent is killed every second', async () => {
    const lookups = LIBCS.flatMap((libc) =>
      ['web.serf', 'oldest.web.serf', 'web-1.node.serf'].map((name) =>
        lookUpFor(child, libc, name, { ms: 8_000, pauseMs: 5 }),
      ),
    )
    const stop = new AbortController()
    const killing = (async () => {
      let kills = 0
      while (!stop.signal.aborted) {
        await inside(node, 's6-svc', '-k', '/run/service/agent')
        kills++
        await pause(1_000, stop.signal)
      }
      return kills
    })()
    const results = await Promise.all(lookups)
    stop.abort()
    assert.ok((await killing) >= 1)
    for (const result of results) {
      assert.equal(result.failures, 0, result.error)
      assert.ok(result.lookups > 0)
    }
    await eventually(async () => {
      assert.equal((await dig(child, 'web-1.node.serf', 'TXT')).status, 'NOERROR')
    })
  })

  test('names resolve while the agent hangs', async () => {
    await inside(node, 's6-svc', '-p', '/run/service/agent')
    try {
      for (const libc of LIBCS) {
        const result = await lookUpFor(child, libc, 'web.serf', { ms: 1_000, pauseMs: 5 })
        assert.equal(result.failures, 0, result.error)
      }
    } finally {
      await inside(node, 's6-svc', '-c', '/run/service/agent')
    }
  })

  test('names resolve again soon after dnsmasq is killed with a TCP client connected', async () => {
    // The process that serves this client outlives the dnsmasq that forked it, and holds its port.
    const client =
      "require('net').connect(53, '127.0.0.1').on('error', () => {}).on('close', () => process.exit())"
    const connected = /0100007F:0035 [0-9A-F]{8}:[0-9A-F]{4} 01 /
    await docker('exec', '-d', node, 'node', '-e', client)
    await eventually(async () =>
      assert.match(await inside(node, 'cat', '/proc/net/tcp'), connected),
    )
    await killServices(node, 'dns', 'dns-zone')
    await untilLookup(child, 'glibc', 'oldest.web.serf', [await containerAddress(webs[0] ?? '')])
  })

  test('a rewritten resolv.conf points to the node again, with the new servers upstream', async () => {
    const [, server = ''] =
      /servers before: (\S+)/.exec(await inside(child, 'cat', '/etc/resolv.conf')) ?? []
    await inside(
      child,
      'sh',
      '-c',
      `printf 'nameserver ${server}\\noptions ndots:2\\n' > /etc/resolv.conf`,
    )
    await eventually(async () => {
      const text = await inside(child, 'cat', '/etc/resolv.conf')
      assert.match(text, /^# kept by serfnode.*\nnameserver 127\.0\.0\.1\noptions ndots:2$/)
    })
    await untilEqual(() => digAnswers(child, 'any.up.example'), ['192.0.2.7'])
  })

  test('a killed node disappears from all names', async () => {
    const [first = '', ...others] = webs
    await docker('kill', first)
    const rest = await Promise.all(others.map(containerAddress))
    for (const libc of LIBCS) await untilLookup(child, libc, 'web.serf', rest)
    await untilEqual(() => digAnswers(child, 'oldest.web.serf'), rest.slice(0, 1))
    await untilEqual(async () => (await dig(child, 'web-1.node.serf')).status, 'NXDOMAIN')
  })
})
