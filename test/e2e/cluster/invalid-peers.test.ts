// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { aliveMembers, containerAddress, testCluster, untilMembers } from '../../support/cluster.ts'
import { docker, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { untilEvent } from '../../support/events.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { countLines, readLog, untilLogged } from '../../support/node.ts'

/** Speaks HTTP at port 80, and takes connections and says nothing at two others. */
const STRANGERS = `
require('http').createServer((_, to) => to.end()).listen(80)
for (const port of [81, 82]) require('net').createServer(() => {}).listen(port)`
const OWN = '10.213.78.9'

describe('nodes whose PEER leads to nobody of their cluster', () => {
  const cluster = testCluster('peers')
  const network = cluster.cluster
  let token: string

  /** Without a socket, so that nothing but PEER leads anywhere. */
  const start = async (name: string, peer: string, more: string[] = []): Promise<string> => {
    const args = ['--network', network, ...more]
    return cluster.start(name, { peer, args, socket: false, env: { SERFNODE_TOKEN: token } })
  }
  const statusOf = async (node: string): Promise<string> =>
    (await inside(node, 'serfnode', 'status')).replace(/\s+/g, ' ')

  before(async () => {
    await tryDocker(['network', 'rm', network])
    await docker('network', 'create', '--subnet', '10.213.78.0/28', network)
    const founder = await cluster.start('founder', { args: ['--network', network] })
    await inside(founder, '/me')
    token = await inside(founder, 'serfnode', 'token')
    await docker('rm', '-fv', founder)
  })
  after(async () => {
    cluster[Symbol.dispose]()
    await tryDocker(['network', 'rm', network])
  })

  test('say of each what is wrong with it, go on, and join when one is there', async () => {
    const env = { SERFNODE_CLUSTER: `${cluster.cluster}-else` }
    const foreign = await cluster.start('foreign', { args: ['--network', network], env })
    const strangers = cluster.container('strangers')
    const labels = ['--label', `${TEST_LABEL}=${cluster.cluster}`, '--network', network]
    const run = ['run', '-d', '--name', strangers, ...labels, '--entrypoint', 'node']
    await docker(...run, IMAGE, '-e', STRANGERS)
    await inside(foreign, '/me')
    const at = await containerAddress(strangers)
    const places = [`${at}:80`, `${at}:83`]
    const peers = ['late', ...places, await containerAddress(foreign)]

    const lost = await start('lost', peers.join())
    const patient = await start('patient', `${at}:81,${at}:82`)
    const own = await start('own', `127.0.0.1,${OWN}`, ['--ip', OWN])
    const ip = ['--network', network, '--ip', '10.213.78.10']
    const none = await cluster.start('none', { peer: 'localhost', args: ip, socket: false })
    const wrong: [node: string, RegExp][] = [
      [lost, /PEER late is not found: no container on this Docker engine has this name/],
      [lost, /:80 .*is not a Serf port \(the gossip port is 7946/],
      [patient, /:81 accepts connections but does not answer like Serf/],
      [patient, /:82 accepts connections but does not answer like Serf/],
      [lost, /:83 does not answer, trying again/],
      [lost, /:7946 belongs to another cluster than this node.*serfnode token/],
      [none, /PEER localhost:7946 is this node itself: .* leave out PEER to start a new cluster/],
      [own, /127\.0\.0\.1:7946 is this node itself: set PEER to another node/],
      [own, /10\.213\.78\.9:7946 is this node itself: set PEER to another node/],
    ]
    for (const [node, what] of wrong) await untilLogged(node, what)
    for (const [node, what] of wrong) await untilMatch(() => statusOf(node), what)
    await inside(lost, 'serfnode', 'event', 'hello')
    await untilEvent(lost, ({ name }) => name === 'hello')

    const late = await start('late', OWN, ['--network-alias', 'late'])
    for (const node of [lost, own, late]) await untilMembers(node, 3)
    await eventually(async () => assert.doesNotMatch(await statusOf(own), /itself/), { every: 200 })
    await eventually(async () => assert.doesNotMatch(await statusOf(lost), /PEER late/))
    for (const [node, what] of wrong) {
      const log = await readLog(node)
      assert.equal(countLines(log, what), 1, `${what}\n${log}`)
    }
    for (const node of [lost, own, patient]) {
      assert.equal(countLines(await readLog(node), /serf does not answer|ailed to join/), 0)
    }
    assert.equal((await aliveMembers(foreign)).length, 1)
  })
})
