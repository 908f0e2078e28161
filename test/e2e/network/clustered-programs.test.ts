// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { containerAddress, testCluster, untilMembers, untilState } from '../../support/cluster.ts'
import {
  buildDnsTools,
  DNS_TOOLS,
  dig,
  digAnswers,
  lookUp,
  untilLookup,
} from '../../support/dns.ts'
import { docker, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { killServices, readLog, untilLogged } from '../../support/node.ts'

/** An /etc/localtime five hours behind UTC, in the format of tzfile(5). */
const FAR_WEST = Buffer.concat([
  Buffer.from('TZif'),
  Buffer.alloc(32),
  Buffer.from([0, 0, 0, 1, 0, 0, 0, 4]),
  Buffer.from([0xff, 0xff, 0xb9, 0xb0, 0, 0]),
  Buffer.from('FAR\0'),
])

const SILENT = `require('dgram').createSocket('udp4')
  .on('message', (packet) => console.log(packet.toString('latin1'))).bind(53)`

const readStatus = async (node: string) =>
  JSON.parse(await inside(node, 'cat', '/run/serfnode/status.json'))

describe('programs that form their own clusters get', () => {
  const cluster = testCluster('programs')
  const label = ['--label', `${TEST_LABEL}=${cluster.cluster}`]
  const [silent, answering] = [`${cluster.cluster}-silent`, `${cluster.cluster}-answering`]
  const image = `${cluster.cluster}-image`
  const child = cluster.child('own', 'tools')
  let parent = ''

  before(async () => {
    await buildDnsTools()
    const run = ['run', '-d', ...label, '--entrypoint']
    await docker(...run, 'node', '--name', silent, IMAGE, '-e', SILENT)
    const zones = ['up.example', 'wild.example'].map((zone) => `--local=/${zone}/`)
    const records = ['--host-record=any.up.example,192.0.2.7', '--address=/wild.example/192.0.2.66']
    const serve = ['--keep-in-foreground', '--no-resolv', ...zones, ...records]
    await docker(...run, 'dnsmasq', '--name', answering, IMAGE, ...serve)
    await untilMatch(() => inside(answering, 'cat', '/proc/net/udp'), /:0035 /)
    const command = ['sh', '-c', 'getent hosts own-1.node.serf; exec sleep infinity']
    const tools = { image: DNS_TOOLS, init: true, expose: ['8080'], command }
    parent = await cluster.start('own', {
      role: 'own',
      env: { NODE_NAME: 'own-1' },
      yml: JSON.stringify({ children: [{ tools }] }),
      args: [
        '--dns',
        await containerAddress(silent),
        '--dns',
        await containerAddress(answering),
        '--dns-search',
        'wild.example',
      ],
    })
    await untilState(child, 'running')
  })
  after(async () => {
    cluster[Symbol.dispose]()
    await tryDocker(['rmi', image])
  })

  test("their node's name from their first moment", async () => {
    const address = await containerAddress(parent)
    await eventually(async () => {
      assert.match(await readLog(child), new RegExp(`^${address}\\s+own-1\\.node\\.serf\\b`, 'm'))
    })
    assert.equal((await readStatus(parent)).address, address)
  })

  test('external names without waiting for a silent name server', async () => {
    await untilLogged(parent, /does not answer: others are queried first/)
    // dnsmasq rereads its list of servers within two seconds.
    await pause(2_500)
    for (const libc of ['musl', 'glibc'] as const) {
      await untilLookup(child, libc, 'any.up.example', ['192.0.2.7'])
    }
    // The silent server gets only liveness probes.
    assert.doesNotMatch(await readLog(silent), /example/)
  })

  test('no address for a role without live members, despite a wildcard search domain', async () => {
    await untilLookup(child, 'glibc', 'any', ['192.0.2.66'])
    for (const libc of ['glibc', 'musl'] as const) {
      assert.deepEqual(await lookUp(child, libc, 'nobody.serf'), [])
    }
  })

  test("the node's name, not its role, from a reverse lookup", async () => {
    const args = ['--hostname', 'rabbit-1.node.serf']
    const rabbit = await cluster.start('rabbit', {
      role: 'rabbit',
      env: { NODE_NAME: 'rabbit-1' },
      args,
    })
    const address = await containerAddress(rabbit)
    await untilLookup(child, 'getent', 'rabbit', [address])
    for (const container of [child, rabbit]) {
      await untilMatch(
        () => inside(container, 'getent', 'hosts', address),
        /^\S+ +rabbit-1\.node\.serf\b/,
      )
    }
    await untilEqual(() => digAnswers(child, '-x', address), ['rabbit-1.node.serf.'])
  })

  test('the address of a role after one of two nodes at that address stops', async () => {
    const env = { SERVICE_IP: '192.0.2.9' }
    const [first] = [
      await cluster.start('pair-1', { role: 'pair', env: { ...env, NODE_NAME: 'pair-1' } }),
      await cluster.start('pair-2', { role: 'pair', env: { ...env, NODE_NAME: 'pair-2' } }),
    ]
    for (const name of ['pair-1.node.serf', 'pair-2.node.serf', 'pair.serf']) {
      await untilLookup(child, 'glibc', name, ['192.0.2.9'])
    }
    await docker('stop', first)
    await untilLookup(child, 'glibc', 'pair-1.node.serf', [])
    await untilEqual(() => digAnswers(child, 'pair.serf'), ['192.0.2.9'])
    await untilEqual(() => digAnswers(child, '-x', '192.0.2.9'), ['pair-2.node.serf.'])
  })

  test('SRV records that never turn into NXDOMAIN while the agent restarts', async () => {
    const querySrv = () => dig(child, '+time=1', '_8080._tcp.own.serf', 'SRV')
    await eventually(async () => assert.equal((await querySrv()).status, 'NOERROR'))
    const statuses = new Set<string>()
    for (let kills = 0; kills < 3; kills++) {
      await killServices(parent, 'agent')
      await eventually(
        async () => {
          const { status } = await querySrv()
          statuses.add(status)
          assert.equal(status, 'NOERROR')
        },
        { every: 5 },
      )
    }
    assert.ok(!statuses.has('NXDOMAIN'), [...statuses].join())
  })

  test('a log line for a join without the secret, in any time zone', async () => {
    const zone = join(cluster.folder, 'localtime')
    writeFileSync(zone, FAR_WEST)
    const args = ['-v', `${zone}:/etc/localtime:ro`]
    const node = await cluster.start('west', { role: 'west', args })
    await untilMembers(node, 4)
    assert.match(await inside(node, 'date'), / FAR /)
    await cluster.start('stranger', {
      env: { SERFNODE_CLUSTER: `${cluster.cluster}-other`, SERFNODE_INSECURE: '1' },
      peer: await containerAddress(node),
    })
    await untilLogged(node, /tried to join without a secret: refused/)
  })

  test("the node's own published port, although its image exposes it and a relay has the rest", async () => {
    writeFileSync(join(cluster.folder, 'Dockerfile'), `FROM ${IMAGE}\nEXPOSE 80\n`)
    await docker('build', '-q', '-t', image, ...label, cluster.folder)
    const web = await cluster.start('web', {
      image,
      role: 'web',
      env: { SERFNODE_REACH: 'hosts' },
      yml: JSON.stringify({ children: [{ app: { image: DNS_TOOLS, ports: ['80'] } }] }),
      args: ['-p', '80'],
    })
    const port = (await docker('port', web, '80/tcp')).split('\n')[0]?.split(':').at(-1)
    await eventually(async () => {
      const { relay, ports, children } = await readStatus(web)
      assert.equal(relay, `${web}_relay`)
      assert.equal(children[0].state, 'running')
      assert.deepEqual([ports, children[0].warnings], [{ '80/tcp': [port] }, []])
    })
  })
})
