// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabNode, startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { manyRequests } from '../../support/many-requests.ts'

const PORT = 5432
const SERVER = `require('http').createServer({ keepAliveTimeout: 0 }, (_, to) => to.end('NAME')).listen(${PORT})`

/** A child that listens on a port that no host publishes. */
const project = (name: string, overrides: object): string =>
  JSON.stringify({
    children: {
      app: {
        image: IMAGE,
        entrypoint: ['node', '-e', SERVER.replace('NAME', name)],
        stop_signal: 'SIGKILL',
        expose: [PORT],
        ...overrides,
      },
    },
  })

describe('the endpoint of a role, by name and port', { skip: noLab() }, () => {
  let lab: Lab
  let PEER = ''
  let client: LabNode
  let orders: LabNode

  const start = async (
    host: LabHost,
    name: string,
    { role = name, ...overrides }: { role?: string; ports?: string[] } = {},
  ) => {
    await host.write(`/srv/${name}.yml`, project(name, overrides))
    const args = ['-v', `/srv/${name}.yml:/serfnode.yml:ro`, '--hostname', name]
    const env = { ROLE: role, ...(PEER ? { PEER } : { SERFNODE_REACH: 'hosts' }) }
    const node = await startNode(host, { role: name, env, args })
    await node.inside('/me')
    return node
  }
  const request = (name: string, count: number, port = PORT) =>
    manyRequests(client.inside, `http://${name}:${port}`, { count })
  const untilAnsweredBy = (name: string, from: string) =>
    eventually(async () => assert.deepEqual((await request(name, 1)).answers, { [from]: 1 }))

  before(async () => {
    lab = await openLab({ hosts: 2 })
    const [h1, h2] = [lab.host('h1'), lab.host('h2')]
    orders = await start(h1, 'orders')
    PEER = await orders.inside('serfnode', 'token')
    await start(h1, 'users')
    client = await start(h2, 'client')
  })
  after(() => lab?.close())

  test('leads only to that service, although others use the same port on both hosts', async () => {
    await untilAnsweredBy('orders', 'orders')
    await untilAnsweredBy('users', 'users')
    await untilAnsweredBy('client', 'client')
  })

  test('is closed to clients outside the cluster', async () => {
    const { address } = lab.host('h1')
    const { errors } = await request(address, 1)
    assert.deepEqual(errors, { ECONNREFUSED: 1 })
  })

  test('serves a thousand connections while other nodes restart and publish ports', async () => {
    const pending = Promise.all([request('orders', 1_000), request('users', 1_000)])
    const web = await start(lab.host('h1'), 'web-a', { role: 'web', ports: [`${PORT}`] })
    await start(lab.host('h2'), 'web-b', { role: 'web' })
    await client.inside('s6-svc', '-r', '/run/service/agent')
    await web.host.docker('restart', 'web-a')
    const [ordersResult, usersResult] = await pending
    assert.deepEqual([ordersResult.answers, ordersResult.errors], [{ orders: 1_000 }, {}])
    assert.deepEqual([usersResult.answers, usersResult.errors], [{ users: 1_000 }, {}])
  })

  test('keeps working after a key rotation', async () => {
    await client.inside('serfnode', 'keys', 'rotate')
    assert.deepEqual((await request('orders', 20)).answers, { orders: 20 })
  })

  test('never leads to another service while its own restarts', async () => {
    const pending = request('users', 500)
    await lab.host('h1').docker('restart', 'users')
    const { answers } = await pending
    assert.deepEqual(Object.keys(answers), ['users'])
    await untilAnsweredBy('users', 'users')
  })

  /** Opens a connection that stays idle, and waits until the server has answered on it. */
  const holdIdle = async (from: LabNode, to: string, name: string): Promise<void> => {
    const script = `
      const note = (word) => require('fs').writeFileSync('/tmp/${name}', word)
      const socket = require('net').connect(${PORT}, '${to}')
      socket.write('GET / HTTP/1.1\\r\\nHost: x\\r\\n\\r\\n')
      socket.once('data', () => note('open')).on('error', () => {}).on('close', () => note('closed'))`
    await from.host.docker('exec', '-d', from.container, 'node', '-e', script)
    await untilEqual(() => from.inside('cat', `/tmp/${name}`), 'open')
  }
  /** The connections that the child of `client` has accepted. */
  const countAccepted = async (): Promise<number> => {
    const sockets = await client.inside('cat', '/proc/net/tcp', '/proc/net/tcp6')
    return sockets.match(new RegExp(`:${PORT.toString(16)} \\w+:\\w{4} 01 `, 'gi'))?.length ?? 0
  }

  test('keeps idle connections in both directions while the agents restart', async () => {
    await untilEqual(countAccepted, 0)
    await holdIdle(client, 'orders', 'outbound')
    await holdIdle(orders, 'client', 'inbound')
    for (const node of [orders, client])
      await node.inside('s6-svc', '-wR', '-r', '/run/service/agent')
    await untilAnsweredBy('orders', 'orders')
    assert.deepEqual(
      [await client.inside('cat', '/tmp/outbound'), await countAccepted()],
      ['open', 1],
    )
  })

  test('balances over all members of a role, and does not wait for a dead host', async () => {
    await eventually(async () => {
      const { answers } = await request('all.web', 20)
      assert.deepEqual(Object.keys(answers).sort(), ['web-a', 'web-b'])
    })
    // The second request of this connection is in flight when the host dies.
    const script = `
      const socket = require('net').connect(${PORT}, 'orders')
      setInterval(() => socket.write('x'), 500)
      const begin = 'GET / HTTP/1.1\\r\\nHost: orders\\r\\n'
      socket.write(begin + '\\r\\n')
      socket.once('data', () => { socket.write(begin + 'Long: '); require('fs').writeFileSync('/tmp/held', '') })
      socket.on('error', () => {})
      socket.on('close', () => { console.log('closed'); process.exit() })`
    const held = client.inside('node', '-e', script)
    await eventually(() => client.inside('test', '-e', '/tmp/held'))
    await lab.kill('h1')
    const { answers, errors } = await request('all.web', 100)
    assert.deepEqual([answers, errors], [{ 'web-b': 100 }, {}])
    await untilAnsweredBy('web', 'web-b')
    assert.equal(await held, 'closed')
  })

  test('has ended the idle connections to and from that host', async () => {
    await untilEqual(() => client.inside('cat', '/tmp/outbound'), 'closed')
    await untilEqual(countAccepted, 0)
    // Keepalive would have ended them too, but later.
    const log = () => client.host.exec(['sh', '-c', 'docker logs client 2>&1'])
    await untilMatch(log, /closed the proxy's connections with/)
  })
})
