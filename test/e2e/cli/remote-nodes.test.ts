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

/** Connects with a key that is not the cluster's, and prints the error. */
const STRANGER = `
const { connect } = require('node:tls')
const psk = Buffer.alloc(32, 1)
const socket = connect({
  host: process.argv[1], port: 7947, ciphers: 'ECDHE-PSK-CHACHA20-POLY1305', ca: [],
  maxVersion: 'TLSv1.2', pskCallback: () => ({ psk, identity: process.argv[2] + '/evil.000001' }),
  checkServerIdentity: () => undefined,
}, () => { console.log('it is let in'); process.exit() })
socket.on('error', ({ code }) => console.log(code))`

describe('any node from any node, on two hosts', { skip: noLab() }, () => {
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
    const all = [...args, '-p', '7947:7947', ...mounts]
    return startNode(host, { role, args: all, env: { NODE_NAME: role, ...reach, ...env } })
  }
  const on = (name: string, ...line: string[]) => lab.host(name).serfnode(...line)
  type Listed = { name: string; status: string; channel?: string }
  const listed = async (name: string): Promise<Listed[]> =>
    JSON.parse(await on(name, 'members', '--json'))
  const untilListed = (name: string, wanted: Listed) =>
    eventually(
      async () => {
        const all = await listed(name)
        const found = all.find((one) => one.name === wanted.name)
        const { status, channel } = found ?? {}
        assert.deepEqual({ name: wanted.name, status, channel }, wanted)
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

  test('each says that it reaches the other', async () => {
    await untilListed('h1', { name: 'two', status: 'alive', channel: 'ok' })
    await untilListed('h2', { name: 'one', status: 'alive', channel: 'ok' })
    assert.match(await on('h1', 'members'), /CHANNEL/)
  })

  test('the status, children, handlers, events and logs of one are shown on the other', async () => {
    await eventually(
      async () => {
        const [node] = JSON.parse(await on('h1', 'ps', '--node', 'two', '--json'))
        assert.deepEqual([node.node, node.children[0]?.state], ['two', 'running'])
      },
      { every: 300 },
    )
    const report = JSON.parse(await on('h1', 'status', '--node', 'two', '--json'))
    assert.deepEqual([report.name, report.phase, report.members.alive], ['two', 'up', 2])
    assert.match(await on('h1', 'status', '--node', 'two'), /^node +two$/m)
    const [handler] = JSON.parse(await on('h1', 'handlers', '--node', 'two', '--json'))
    assert.deepEqual(handler.events, ['user:deploy'])
    await untilMatch(() => on('h1', 'events', '--node', 'two'), /member-join {2}one/)
    await untilMatch(() => on('h1', 'logs', '--node', 'two', 'app'), /the app says hello/)
    const all = await on('h1', 'logs', '--node', 'two', '--tail', '50')
    assert.match(all, /^two\/app +\| the app says hello/m)
    assert.match(all, /^two +\| .*serf is up/m)
  })

  test('all nodes are listed on one, with their hosts', async () => {
    const nodes = JSON.parse(await on('h1', 'ps', '--cluster', '--json'))
    assert.deepEqual(
      nodes.map(({ host, node, container }: Record<string, string>) => [host, node, container]),
      [
        [lab.host('h1').address, 'one', one.container],
        [lab.host('h2').address, 'two', two.container],
      ],
    )
  })

  test('a large event is heard by all as it was raised, by its digest in the history', async () => {
    const host = lab.host('h1')
    await host.write(BIG_FILE, BIG)
    const raise = `docker exec -i ${one.container} serfnode event deploy - <${BIG_FILE}`
    await host.exec(['sh', '-c', raise])
    const digest = createHash('sha256').update(BIG).digest('hex')
    for (const node of [one, two]) {
      await eventually(
        async () => assert.match(await node.log(), new RegExp(`deployed ${digest}`)),
        { every: 200 },
      )
    }
    assert.match(await on('h1', 'events', '--node', 'two'), /deploy {2}1000000 bytes/)
  })

  test('somebody without the secret is refused, and one line says so', async () => {
    const address = lab.host('h2').address
    for (let at = 0; at < 5; at++) {
      const said = await one.inside('node', '-e', STRANGER, address, '0123456789abcdef')
      assert.match(said, /^ERR_SSL_/)
    }
    const refusals = async () =>
      (await two.log())
        .split('\n')
        .filter((line) => line.includes('did not prove that it has the key')).length
    await untilEqual(refusals, 1)
  })

  test('where only the channel is closed, that is said, and gossip goes on', async () => {
    const drop = ['-p', 'tcp', '--dport', '7947', '-j', 'DROP']
    const firewall = (deed: string) =>
      lab.host('h2').exec(['iptables', '-t', 'mangle', deed, 'PREROUTING', ...drop])
    await firewall('-I')
    try {
      await untilListed('h1', { name: 'two', status: 'alive', channel: 'unreachable' })
      const failed = await lab
        .host('h1')
        .tryExec(['docker', 'exec', one.container, 'serfnode', 'status', '--node', 'two'])
      assert.equal(failed.code, 1)
      assert.match(failed.stderr, /ask node two: .*no answer within 10000 ms/)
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

  test('a name that nobody has is told at once', async () => {
    const failed = await lab
      .host('h1')
      .tryExec(['docker', 'exec', one.container, 'serfnode', 'ps', '--node', 'nobody'])
    assert.equal(failed.code, 1)
    assert.match(failed.stderr, /there is no member nobody/)
  })
})
