// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabNode, startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { manyRequests } from '../../support/many-requests.ts'

const PORT = 5432
const SERVER = `require('http').createServer((_, to) => to.end('NAME')).listen(${PORT})`

/** A child that answers at a port which no host publishes. */
const project = (name: string, more: object): string =>
  JSON.stringify({
    children: {
      app: {
        image: IMAGE,
        entrypoint: ['node', '-e', SERVER.replace('NAME', name)],
        stop_signal: 'SIGKILL',
        expose: [PORT],
        ...more,
      },
    },
  })

describe('a name and its port', { skip: noLab() }, () => {
  let lab: Lab
  let PEER = ''
  let client: LabNode
  let orders: LabNode

  const start = async (
    host: LabHost,
    name: string,
    { role = name, ...more }: { role?: string; ports?: string[] } = {},
  ) => {
    await host.write(`/srv/${name}.yml`, project(name, more))
    const args = ['-v', `/srv/${name}.yml:/serfnode.yml:ro`, '--hostname', name]
    const env = { ROLE: role, ...(PEER ? { PEER } : { SERFNODE_REACH: 'hosts' }) }
    const node = await startNode(host, { role: name, env, args })
    await node.inside('/me')
    return node
  }
  const ask = (name: string, count: number, port = PORT) =>
    manyRequests(client.inside, `http://${name}:${port}`, { count })
  const untilHeard = (name: string, from: string) =>
    eventually(async () => assert.deepEqual((await ask(name, 1)).answers, { [from]: 1 }))

  before(async () => {
    lab = await openLab({ hosts: 2 })
    const [h1, h2] = [lab.host('h1'), lab.host('h2')]
    orders = await start(h1, 'orders')
    PEER = await orders.inside('serfnode', 'token')
    await start(h1, 'users')
    client = await start(h2, 'client')
  })
  after(() => lab?.close())

  test('lead to that service alone, whoever else has the port there and here', async () => {
    await untilHeard('orders', 'orders')
    await untilHeard('users', 'users')
    await untilHeard('client', 'client')
  })

  test('are open to the cluster alone', async () => {
    const { address } = lab.host('h1')
    const { errors } = await ask(address, 1)
    assert.deepEqual(errors, { ECONNREFUSED: 1 })
  })

  test('lead there through a thousand connections, while others restart and publish ports', async () => {
    const asked = Promise.all([ask('orders', 1_000), ask('users', 1_000)])
    const web = await start(lab.host('h1'), 'web-a', { role: 'web', ports: [`${PORT}`] })
    await start(lab.host('h2'), 'web-b', { role: 'web' })
    await client.inside('s6-svc', '-r', '/run/service/agent')
    await web.host.docker('restart', 'web-a')
    const [ofOrders, ofUsers] = await asked
    assert.deepEqual([ofOrders.answers, ofOrders.errors], [{ orders: 1_000 }, {}])
    assert.deepEqual([ofUsers.answers, ofUsers.errors], [{ users: 1_000 }, {}])
  })

  test('lead there with a new gossip key', async () => {
    await client.inside('serfnode', 'keys', 'rotate')
    assert.deepEqual((await ask('orders', 20)).answers, { orders: 20 })
  })

  test('never lead to another service while their own one restarts', async () => {
    const asked = ask('users', 500)
    await lab.host('h1').docker('restart', 'users')
    const { answers } = await asked
    assert.deepEqual(Object.keys(answers), ['users'])
    await untilHeard('users', 'users')
  })

  test('all members of a role answer, and nobody waits for a host that dies', async () => {
    await eventually(async () => {
      const { answers } = await ask('all.web', 20)
      assert.deepEqual(Object.keys(answers).sort(), ['web-a', 'web-b'])
    })
    // Its second request is under way when the host dies.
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
    const { answers, errors } = await ask('all.web', 100)
    assert.deepEqual([answers, errors], [{ 'web-b': 100 }, {}])
    await untilHeard('web', 'web-b')
    assert.equal(await held, 'closed')
  })
})
