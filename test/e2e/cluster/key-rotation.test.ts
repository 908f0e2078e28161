// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { aliveMembers, containerAddress, testCluster, untilMembers } from '../../support/cluster.ts'
import { docker, tryDocker } from '../../support/docker.ts'
import { untilReceivingEvents } from '../../support/event-readiness.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { inside } from '../../support/inside.ts'
import { countLines, killServices, readLog, untilLogged } from '../../support/node.ts'

type KeyList = { keys: { epoch: number; members: number; in_use: number }[] }

const listKeys = async (node: string): Promise<KeyList> =>
  JSON.parse(await inside(node, 'serfnode', 'keys', '--json'))

/** Waits until the node lists exactly these epochs, each with the number of members that hold it. */
const untilKeys = (node: string, expected: Record<number, number>) =>
  eventually(
    async () => {
      const { keys } = await listKeys(node)
      const holders = Object.fromEntries(keys.map(({ epoch, members }) => [epoch, members]))
      assert.deepEqual(holders, expected, node)
    },
    { every: 200 },
  )

const secretFile = async (node: string) =>
  JSON.parse(await inside(node, 'cat', '/var/lib/serfnode/secret.json'))

describe('the gossip key of three nodes', () => {
  const cluster = testCluster('keys')
  let nodes: string[]
  let oldToken: string
  before(async () => {
    const a = await cluster.start('a', { role: 'a' })
    const others = await Promise.all(['b', 'c'].map((role) => cluster.start(role, { role })))
    nodes = [a, ...others]
    for (const node of nodes) await untilMembers(node, 3)
    await untilReceivingEvents(docker, nodes)
    oldToken = await inside(a, 'serfnode', 'token')
  })
  after(() => cluster[Symbol.dispose]())

  test('is rotated during a stream of events without losing an event or a member', async () => {
    const [a = '', b = '', c = ''] = nodes
    await untilEqual(async () => (await listKeys(a)).keys, [{ epoch: 0, members: 3, in_use: 3 }])
    // While the cluster formed, a node may have tried to join one that was still starting.
    const countFailures = async (node: string) => countLines(await readLog(node), /failed/)
    const earlier = await Promise.all(nodes.map(countFailures))
    const script = 'for i in $(seq 40); do serfnode event load "$i"; sleep 0.1; done'
    const emitting = inside(c, 'sh', '-c', script)
    const output = await inside(b, 'serfnode', 'keys', 'rotate')
    assert.equal(output.trim(), 'epoch 1: in use by all 3 members')
    for (const node of nodes) await untilKeys(node, { 1: 3 })
    await emitting
    for (const node of nodes) {
      await eventually(
        async () => {
          const events = (await inside(node, 'serfnode', 'events', '--json')).split('\n')
          assert.equal(events.filter((line) => line.includes('"name":"load"')).length, 40, node)
        },
        { every: 200 },
      )
      await untilMembers(node, 3)
      assert.equal(await countFailures(node), earlier[nodes.indexOf(node)], await readLog(node))
      await untilEqual(async () => {
        const { epoch, epochs } = await secretFile(node)
        return [epoch, epochs]
      }, [1, [1]])
    }
  })

  test('survives a restart of Serf and of a node', async () => {
    const [a = '', b = '', c = ''] = nodes
    await killServices(b, 'serf', 'agent')
    await untilMembers(b, 3)
    await untilMembers(a, 3)
    await tryDocker(['restart', c])
    for (const node of nodes) await untilMembers(node, 3)
    await untilKeys(c, { 1: 3 })
  })

  test('is fetched by a node that has only an old token', async () => {
    const [a = ''] = nodes
    const old = await cluster.start('old', { role: 'old', socket: false, peer: oldToken })
    await untilMembers(old, 4)
    await untilMembers(a, 4)
    await untilEqual(async () => (await secretFile(old)).epoch, 1)
    await untilLogged(old, /received a newer gossip key over the peer channel/)
    const fresh = await inside(a, 'serfnode', 'token')
    assert.notEqual(fresh, oldToken)
    // The new node drops its old key too.
    await untilKeys(a, { 1: 4 })
  })
})

describe('a node with the secret of another cluster, or none', () => {
  const cluster = testCluster('strangers')
  let home: string
  let address: string
  before(async () => {
    home = await cluster.start('home')
    const elsewhere = { SERFNODE_CLUSTER: `${cluster.cluster}-else` }
    const other = await cluster.start('other', { env: elsewhere })
    await inside(other, '/me')
    const token = await inside(other, 'serfnode', 'token')
    address = await containerAddress(home)
    const peer = `${address}:7946`
    await cluster.start('wrong', { socket: false, peer, env: { SERFNODE_TOKEN: token } })
    await cluster.start('none', { socket: false, peer, env: { SERFNODE_INSECURE: '1' } })
  })
  after(() => cluster[Symbol.dispose]())

  test('reports why it is refused, and what to do', async () => {
    const wrong = cluster.container('wrong')
    await untilLogged(wrong, /belongs to another cluster than this node.*serfnode token/)
    await untilLogged(cluster.container('none'), /encrypted cluster.*no secret.*serfnode token/)
    await untilMatch(() => inside(wrong, 'serfnode', 'status'), /another cluster/)
  })

  test('is logged once by the cluster, however often it tries', async () => {
    await untilLogged(home, /tried to join with the secret of another cluster/)
    await untilLogged(home, /tried to join without a secret/)
    const readStatus = (node: string) => inside(cluster.container(node), 'serfnode', 'status')
    const deadline = Date.now() + 12_000
    await eventually(
      async () => {
        await readStatus('wrong')
        assert.ok(Date.now() > deadline)
      },
      { every: 1_000 },
    )
    const log = await readLog(home)
    assert.equal(countLines(log, /tried to join with the secret of another cluster/), 1, log)
    assert.equal(countLines(log, /tried to join without a secret/), 1, log)
    assert.equal(countLines(log, /memberlist/), 0, log)
    const wrong = await readLog(cluster.container('wrong'))
    assert.equal(countLines(wrong, /belongs to another cluster/), 1, wrong)
    assert.equal(countLines(wrong, /error joining|memberlist/), 0, wrong)
    assert.equal((await aliveMembers(home)).length, 1)
  })

  test('cannot flood the log with 50,000 packets, and the cluster keeps working', async () => {
    const before = (await readLog(home)).split('\n').length
    const flood = `
      const socket = require('dgram').createSocket('udp4')
      const junk = require('crypto').randomBytes(200)
      let sent = 0
      const more = () => {
        for (let at = 0; at < 100; at++) { socket.send(junk, 7946, '${address}'); sent++ }
        if (sent < 50_000) setTimeout(more, 9)
        else socket.close(() => console.log(sent))
      }
      more()`
    const none = cluster.container('none')
    const sent = Number(await inside(none, '/usr/local/bin/node', '-e', flood))
    assert.equal(sent, 50_000)
    await untilLogged(home, /sends packets that do not belong to this cluster: refused and counted/)
    const late = await cluster.start('late')
    await untilMembers(late, 2)
    const log = await readLog(home)
    assert.ok(log.split('\n').length - before < 20, log)
  })
})
