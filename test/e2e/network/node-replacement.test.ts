// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { serfnode } from '../../cli/harness.ts'
import { testCluster, untilMembers, untilState } from '../../support/cluster.ts'
import { TEST_LABEL } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'

/** A web server that answers with its name after a delay, and finishes open requests when stopped. */
const SERVE = `
const answer = (_, to) => setTimeout(() => to.end(process.env.SERFNODE_NAME), 20)
const server = require('http').createServer(answer).listen(80)
process.on('SIGTERM', () => server.close(() => process.exit()))`

const PORT_CHECK = `require('net').connect(80, '127.0.0.1', () => process.exit()).on('error', () => process.exit(1))`

/** Requests each name in turn over new connections until /stop exists, then writes the counts to /counts. */
const REQUEST_LOOP = `
const { get } = require('http'), { existsSync, writeFileSync } = require('fs')
const names = ['all.web', 'web', 'web.serf', 'oldest.web.serf']
const counts = { sent: 0, lost: [] }
const request = (host) => new Promise((end) => {
  const fail = (error) => { counts.lost.push(new Date().toISOString() + ' ' + host + ' ' + error); end() }
  get({ host, agent: false, timeout: 10000 }, (response) => {
    response.on('error', fail).on('end', end).resume()
  }).on('error', fail).on('timeout', () => fail('timeout'))
})
const loop = async (at) => {
  while (!existsSync('/stop') || counts.sent < 10000) { counts.sent++; await request(names[at++ % names.length]) }
}
Promise.all([...Array(16).keys()].map(loop)).then(() => {
  writeFileSync('/counts', JSON.stringify(counts)); setInterval(() => {}, 1e6)
})`

describe('two web servers that are replaced one after the other', () => {
  const cluster = testCluster('replaced')
  const client = cluster.child('client', 'loop')
  const nodes = ['one', 'two'].map(cluster.container)
  const yml = join(cluster.folder, 'web.yml')
  const image = { image: IMAGE, command: [], init: true }

  const run = async (name: string, ...flags: string[]): Promise<string> => {
    const { code, stderr } = await serfnode([
      'run',
      IMAGE,
      '--name',
      name,
      '--role',
      'web',
      '--cluster',
      cluster.cluster,
      '--wait',
      // On a busy machine one second is too short for all nodes to drop the names.
      '-e',
      'SERFNODE_DRAIN=3s',
      '--label',
      `${TEST_LABEL}=${cluster.cluster}`,
      '-v',
      `${yml}:/serfnode.yml:ro`,
      ...flags,
    ])
    assert.equal(code, 0, stderr)
    return stderr
  }

  before(async () => {
    // The health check keeps requests from a server that does not listen yet.
    const healthcheck = { test: ['CMD', 'node', '-e', PORT_CHECK], interval: '2s' }
    const web = { ...image, entrypoint: ['node', '-e', SERVE], expose: ['80'], healthcheck }
    writeFileSync(yml, JSON.stringify({ children: { web } }))
    for (const node of nodes) await run(node)
    const loop = { ...image, entrypoint: ['node', '-e', REQUEST_LOOP], needs: ['web'] }
    const children = JSON.stringify({ children: { loop } })
    await cluster.start('client', { role: 'client', yml: children })
    await untilMembers(cluster.container('client'), 3)
    await untilState(client, 'running')
  })
  after(() => cluster[Symbol.dispose]())

  test('lose none of 10,000 requests, under any of their names', async () => {
    for (const node of nodes) await run(node, '--replace')
    // Draining takes a node out of service in the same way.
    const [first = ''] = nodes
    await inside(first, 'serfnode', 'drain')
    await untilState(`web_app_${first}`, 'exited')
    await inside(first, 'serfnode', 'undrain')
    await untilState(`web_app_${first}`, 'running')
    await inside(client, 'touch', '/stop')
    const counts = await eventually(async () => JSON.parse(await inside(client, 'cat', '/counts')))
    assert.deepEqual(counts.lost, [])
    assert.ok(counts.sent >= 10_000, `${counts.sent} requests`)
  })

  test('warn if an option of the old node is missing, or if it was drained', async () => {
    const [first = ''] = nodes
    assert.doesNotMatch(await run(first, '--replace', '-e', 'MODE=live'), /warning: .*old node/)
    await inside(first, 'serfnode', 'drain')
    const stderr = await run(first, '--replace')
    assert.match(stderr, /warning: only the old node had the options -e MODE; /)
    assert.match(stderr, /warning: the old node was drained, and the new one is not/)
  })
})
