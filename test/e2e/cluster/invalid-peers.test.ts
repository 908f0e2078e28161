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

/** Serves HTTP on port 80, and accepts connections without answering on 81 and 82. */
const NON_SERF_SERVER = `
require('http').createServer((_, to) => to.end()).listen(80)
for (const port of [81, 82]) require('net').createServer(() => {}).listen(port)`
const FIXED_ADDRESS = '10.213.78.9'

describe('nodes whose PEER is no member of their cluster', () => {
  const cluster = testCluster('peers')
  const network = cluster.cluster
  let token: string

  /** Without a Docker socket, so that PEER is the only way to find other nodes. */
  const start = async (name: string, peer: string, extraArgs: string[] = []): Promise<string> => {
    const args = ['--network', network, ...extraArgs]
    return cluster.start(name, { peer, args, socket: false, env: { SERFNODE_TOKEN: token } })
  }
  const readStatus = async (node: string): Promise<string> =>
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

  test('report what is wrong with each peer, keep running, and join once a valid one appears', async () => {
    const env = { SERFNODE_CLUSTER: `${cluster.cluster}-else` }
    const foreign = await cluster.start('foreign', { args: ['--network', network], env })
    const strangers = cluster.container('strangers')
    const labels = ['--label', `${TEST_LABEL}=${cluster.cluster}`, '--network', network]
    const run = ['run', '-d', '--name', strangers, ...labels, '--entrypoint', 'node']
    await docker(...run, IMAGE, '-e', NON_SERF_SERVER)
    await inside(foreign, '/me')
    const address = await containerAddress(strangers)
    const nonSerfPorts = [`${address}:80`, `${address}:83`]
    const peers = ['late', ...nonSerfPorts, await containerAddress(foreign)]

    const lost = await start('lost', peers.join())
    const patient = await start('patient', `${address}:81,${address}:82`)
    const selfPeer = await start('own', `127.0.0.1,${FIXED_ADDRESS}`, ['--ip', FIXED_ADDRESS])
    const ip = ['--network', network, '--ip', '10.213.78.10']
    const none = await cluster.start('none', { peer: 'localhost', args: ip, socket: false })
    const expectedWarnings: [node: string, RegExp][] = [
      [lost, /PEER late is not found: no container on this Docker engine has this name/],
      [lost, /:80 .*is not a Serf port \(the gossip port is 7946/],
      [patient, /:81 accepts connections but does not answer like Serf/],
      [patient, /:82 accepts connections but does not answer like Serf/],
      [lost, /:83 does not answer, trying again/],
      [lost, /:7946 belongs to another cluster than this node.*serfnode token/],
      [none, /PEER localhost:7946 is this node itself: .* leave out PEER to start a new cluster/],
      [selfPeer, /127\.0\.0\.1:7946 is this node itself: set PEER to another node/],
      [selfPeer, /10\.213\.78\.9:7946 is this node itself: set PEER to another node/],
    ]
    for (const [node, warning] of expectedWarnings) await untilLogged(node, warning)
    for (const [node, warning] of expectedWarnings)
      await untilMatch(() => readStatus(node), warning)
    await inside(lost, 'serfnode', 'event', 'hello')
    await untilEvent(lost, ({ name }) => name === 'hello')

    const late = await start('late', FIXED_ADDRESS, ['--network-alias', 'late'])
    for (const node of [lost, selfPeer, late]) await untilMembers(node, 3)
    await eventually(async () => assert.doesNotMatch(await readStatus(selfPeer), /itself/), {
      every: 200,
    })
    await eventually(async () => assert.doesNotMatch(await readStatus(lost), /PEER late/))
    for (const [node, warning] of expectedWarnings) {
      const log = await readLog(node)
      assert.equal(countLines(log, warning), 1, `${warning}\n${log}`)
    }
    for (const node of [lost, selfPeer, patient]) {
      assert.equal(countLines(await readLog(node), /serf does not answer|ailed to join/), 0)
    }
    assert.equal((await aliveMembers(foreign)).length, 1)
  })
})
