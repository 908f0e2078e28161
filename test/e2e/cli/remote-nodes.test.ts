// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabNode, publishedAt, startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'

const TOKEN_FILE = '/srv/cluster.token'
const BIG_FILE = '/srv/big.txt'
/** A megabyte of lines. */
const BIG = 'a megabyte of lines\n'.repeat(50_000)

const HANDLER = '#!/bin/sh\necho "deployed $(sha256sum | cut -d" " -f1)"\n'
const YML = JSON.stringify({
  children: {
    app: {
      image: IMAGE,
      entrypoint: ['sh', '-c'],
      command: ['echo the app says hello; exec sleep 1d'],
      init: true,
    },
  },
})

/** Connects with a wrong key and prints the error code. */
const WRONG_KEY_CLIENT = `
const { connect } = require('node:tls')
const psk = Buffer.alloc(32, 1)
const socket = connect({
  host: process.argv[1], port: 7947, ciphers: 'ECDHE-PSK-CHACHA20-POLY1305', ca: [],
  maxVersion: 'TLSv1.2', pskCallback: () => ({ psk, identity: process.argv[2] + '/evil.000001' }),
  checkServerIdentity: () => undefined,
}, () => { console.log('it is let in'); process.exit() })
socket.on('error', ({ code }) => console.log(code))`

describe('inspecting a node on another host', { skip: noLab() }, () => {
  let lab: Lab
  let one: LabNode
  let two: LabNode

  const start = async (name: string, role: string, env: Record<string, string>) => {
    const host = lab.host(name)
    await host.write('/srv/handlers/user.deploy.sh', HANDLER)
    await host.exec(['chmod', '-R', '755', '/srv/handlers'])
    await host.write('/srv/serfnode.yml', YML)
    const { args, env: reach } = publishedAt(host)
    const mounts = [
      '-v',
      '/srv/handlers:/handlers:ro',
      '-v',
      '/srv/serfnode.yml:/serfnode.yml:ro',
      ...(env['PEER'] === undefined ? [] : ['-v', `${TOKEN_FILE}:/token:ro`]),
    ]
    const runArgs = [...args, '-p', '7947:7947', ...mounts]
    return startNode(host, { role, args: runArgs, env: { NODE_NAME: role, ...reach, ...env } })
  }
  const serfnodeOn = (name: string, ...line: string[]) => lab.host(name).serfnode(...line)
  type MemberRow = { name: string; status: string; channel?: string }
  const listMembers = async (name: string): Promise<MemberRow[]> =>
    JSON.parse(await serfnodeOn(name, 'members', '--json'))
  const untilListed = (name: string, expected: MemberRow) =>
    eventually(
      async () => {
        const members = await listMembers(name)
        const row = members.find((member) => member.name === expected.name)
        const { status, channel } = row ?? {}
        assert.deepEqual({ name: expected.name, status, channel }, expected)
      },
      { every: 300 },
    )

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE] })
    one = await start('h1', 'one', {})
    await one.inside('/me')
    const host = lab.host('h2')
    await host.write(TOKEN_FILE, await one.inside('serfnode', 'token'))
    const env = { SERFNODE_TOKEN_FILE: '/token', PEER: lab.host('h1').address }
    two = await start('h2', 'two', env)
    await two.inside('/me')
  })
  after(() => lab?.close())

  test('each node reports that its channel to the other works', async () => {
    await untilListed('h1', { name: 'two', status: 'alive', channel: 'ok' })
    await untilListed('h2', { name: 'one', status: 'alive', channel: 'ok' })
    assert.match(await serfnodeOn('h1', 'members'), /CHANNEL/)
  })

  test('status, children, handlers, events and logs of one node are shown on the other', async () => {
    await eventually(
      async () => {
        const [node] = JSON.parse(await serfnodeOn('h1', 'ps', '--node', 'two', '--json'))
        assert.deepEqual([node.node, node.children[0]?.state], ['two', 'running'])
      },
      { every: 300 },
    )
    const report = JSON.parse(await serfnodeOn('h1', 'status', '--node', 'two', '--json'))
    assert.deepEqual([report.name, report.phase, report.members.alive], ['two', 'up', 2])
    assert.match(await serfnodeOn('h1', 'status', '--node', 'two'), /^node +two$/m)
    const [handler] = JSON.parse(await serfnodeOn('h1', 'handlers', '--node', 'two', '--json'))
    assert.deepEqual(handler.events, ['user:deploy'])
    await untilMatch(() => serfnodeOn('h1', 'events', '--node', 'two'), /member-join {2}one/)
    await untilMatch(() => serfnodeOn('h1', 'logs', '--node', 'two', 'app'), /the app says hello/)
    const logs = await serfnodeOn('h1', 'logs', '--node', 'two', '--tail', '50')
    assert.match(logs, /^two\/app +\| the app says hello/m)
    assert.match(logs, /^two +\| .*serf is up/m)
  })

  test('one node lists all nodes with their hosts', async () => {
    const nodes = JSON.parse(await serfnodeOn('h1', 'ps', '--cluster', '--json'))
    assert.deepEqual(
      nodes.map(({ host, node, container }: Record<string, string>) => [host, node, container]),
      [
        [lab.host('h1').address, 'one', one.container],
        [lab.host('h2').address, 'two', two.container],
      ],
    )
  })

  test('a large event reaches all nodes intact, and the history shows its size', async () => {
    const host = lab.host('h1')
    await host.write(BIG_FILE, BIG)
    const emit = `docker exec -i ${one.container} serfnode event deploy - <${BIG_FILE}`
    await host.exec(['sh', '-c', emit])
    const digest = createHash('sha256').update(BIG).digest('hex')
    for (const node of [one, two]) {
      await eventually(
        async () => assert.match(await node.log(), new RegExp(`deployed ${digest}`)),
        { every: 200 },
      )
    }
    assert.match(await serfnodeOn('h1', 'events', '--node', 'two'), /deploy {2}1000000 bytes/)
  })

  test('a client without the secret is refused, with one log line', async () => {
    const address = lab.host('h2').address
    for (let attempt = 0; attempt < 5; attempt++) {
      const output = await one.inside('node', '-e', WRONG_KEY_CLIENT, address, '0123456789abcdef')
      assert.match(output, /^ERR_SSL_/)
    }
    const refusals = async () =>
      (await two.log())
        .split('\n')
        .filter((line) => line.includes('did not prove that it has the key')).length
    await untilEqual(refusals, 1)
  })

  test('a blocked peer channel is reported while gossip keeps working', async () => {
    const drop = ['-p', 'tcp', '--dport', '7947', '-j', 'DROP']
    const firewall = (operation: string) =>
      lab.host('h2').exec(['iptables', '-t', 'mangle', operation, 'PREROUTING', ...drop])
    await firewall('-I')
    try {
      await untilListed('h1', { name: 'two', status: 'alive', channel: 'unreachable' })
      const failed = await lab
        .host('h1')
        .tryExec(['docker', 'exec', one.container, 'serfnode', 'status', '--node', 'two'])
      assert.equal(failed.code, 1)
      assert.match(failed.stderr, /query node two: .*no answer within 10000 ms/)
      assert.match(failed.stderr, /column CHANNEL/)
      await one.inside('serfnode', 'event', 'deploy', 'small')
      const digest = createHash('sha256').update('small\n').digest('hex')
      await eventually(
        async () => assert.match(await two.log(), new RegExp(`deployed ${digest}`)),
        { every: 200 },
      )
    } finally {
      await firewall('-D')
    }
    await untilListed('h1', { name: 'two', status: 'alive', channel: 'ok' })
  })

  test('an unknown node name fails at once', async () => {
    const failed = await lab
      .host('h1')
      .tryExec(['docker', 'exec', one.container, 'serfnode', 'ps', '--node', 'nobody'])
    assert.equal(failed.code, 1)
    assert.match(failed.stderr, /there is no member nobody/)
  })
})
