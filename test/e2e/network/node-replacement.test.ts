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

/** A web server that says its name a moment later, and finishes what it has begun when it is stopped. */
const SERVE = `
const answer = (_, to) => setTimeout(() => to.end(process.env.SERFNODE_NAME), 20)
const server = require('http').createServer(answer).listen(80)
process.on('SIGTERM', () => server.close(() => process.exit()))`

const LISTENS = `require('net').connect(80, '127.0.0.1', () => process.exit()).on('error', () => process.exit(1))`

/** Asks for each name in turn until /stop is there, each time by a new connection; counts at the end. */
const ASK = `
const { get } = require('http'), { existsSync, writeFileSync } = require('fs')
const names = ['all.web', 'web', 'web.serf', 'oldest.web.serf']
const found = { asked: 0, lost: [] }
const ask = (host) => new Promise((end) => {
  const fail = (error) => { found.lost.push(new Date().toISOString() + ' ' + host + ' ' + error); end() }
  get({ host, agent: false, timeout: 10000 }, (answer) => {
    answer.on('error', fail).on('end', end).resume()
  }).on('error', fail).on('timeout', () => fail('timeout'))
})
const loop = async (at) => {
  while (!existsSync('/stop') || found.asked < 10000) { found.asked++; await ask(names[at++ % names.length]) }
}
Promise.all([...Array(16).keys()].map(loop)).then(() => {
  writeFileSync('/found', JSON.stringify(found)); setInterval(() => {}, 1e6)
})`

describe('two web servers that are replaced in turn', () => {
  const cluster = testCluster('replaced')
  const client = cluster.child('client', 'loop')
  const nodes = ['one', 'two'].map(cluster.container)
  const yml = join(cluster.folder, 'web.yml')
  const image = { image: IMAGE, command: [], init: true }

  const run = async (name: string, ...more: string[]): Promise<string> => {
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
      // On a busy machine a second is not enough for all to hear that the names are gone.
      '-e',
      'SERFNODE_DRAIN=3s',
      '--label',
      `${TEST_LABEL}=${cluster.cluster}`,
      '-v',
      `${yml}:/serfnode.yml:ro`,
      ...more,
    ])
    assert.equal(code, 0, stderr)
    return stderr
  }

  before(async () => {
    // Nobody is sent to a server that does not listen yet.
    const healthcheck = { test: ['CMD', 'node', '-e', LISTENS], interval: '2s' }
    const web = { ...image, entrypoint: ['node', '-e', SERVE], expose: ['80'], healthcheck }
    writeFileSync(yml, JSON.stringify({ children: { web } }))
    for (const node of nodes) await run(node)
    const loop = { ...image, entrypoint: ['node', '-e', ASK], needs: ['web'] }
    const children = JSON.stringify({ children: { loop } })
    await cluster.start('client', { role: 'client', yml: children })
    await untilMembers(cluster.container('client'), 3)
    await untilState(client, 'running')
  })
  after(() => cluster[Symbol.dispose]())

  test('lose no request of 10,000, whatever name it goes to', async () => {
    for (const node of nodes) await run(node, '--replace')
    // A drained node is out of use in the same way.
    const [one = ''] = nodes
    await inside(one, 'serfnode', 'drain')
    await untilState(`web_app_${one}`, 'exited')
    await inside(one, 'serfnode', 'undrain')
    await untilState(`web_app_${one}`, 'running')
    await inside(client, 'touch', '/stop')
    const found = await eventually(async () => JSON.parse(await inside(client, 'cat', '/found')))
    assert.deepEqual(found.lost, [])
    assert.ok(found.asked >= 10_000, `${found.asked} requests`)
  })

  test('are replaced with a warning if an option is left out, or if the old one was drained', async () => {
    const [one = ''] = nodes
    assert.doesNotMatch(await run(one, '--replace', '-e', 'MODE=live'), /warning: .*old node/)
    await inside(one, 'serfnode', 'drain')
    const said = await run(one, '--replace')
    assert.match(said, /warning: only the old node had the options -e MODE; /)
    assert.match(said, /warning: the old node was drained, and the new one is not/)
  })
})
