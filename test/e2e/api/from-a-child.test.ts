// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { buildClient } from '../../../scripts/setup/client.ts'
import { pause } from '../../../src/lib/time.ts'
import { API_TOOLS, buildApiTools, control, curl } from '../../support/api.ts'
import {
  containerAddress,
  containerState,
  testCluster,
  untilMembers,
  untilState,
} from '../../support/cluster.ts'
import { docker, tryDocker } from '../../support/docker.ts'
import { ROOT } from '../../support/docs.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { inside } from '../../support/inside.ts'
import { containerFingerprint, untilChild } from '../../support/node.ts'
import { startProgram, untilPrinted } from '../../support/running-program.ts'

const API = 'http://127.0.0.1:7380'
const JSON_TYPE = ['-H', 'Content-Type: application/json']

const yml = (node: object = {}): string =>
  JSON.stringify({ serfnode: node, children: { tools: { image: API_TOOLS, init: true } } })

/** The first block of `language` in docs/reference/http-api.md. */
const snippet = (language: string): string => {
  const text =
    readFileSync(join(ROOT, 'docs/reference/http-api.md'), 'utf8').split('## In a few lines')[1] ??
    ''
  return new RegExp(`\`\`\`${language}\n([\\s\\S]*?)\`\`\``).exec(text)?.[1] ?? ''
}

describe('the HTTP API, used from a child with only curl', () => {
  const cluster = testCluster('api')
  const child = (node: string): string => cluster.child(node, 'tools')
  const post = (node: string, path: string, body?: object) =>
    curl(
      child(node),
      '-X',
      'POST',
      ...(body ? [...JSON_TYPE, '-d', JSON.stringify(body)] : []),
      API + path,
    )
  let web: string
  let ctl: string

  before(async () => {
    await buildApiTools()
    ;[web, ctl] = await Promise.all([
      cluster.start('web', { role: 'web', yml: yml() }),
      cluster.start('ctl', { role: 'ctl', yml: yml({ api: 'control' }) }),
      cluster.start('ro', { role: 'ro', yml: yml({ api: 'read' }) }),
      cluster.start('off', { role: 'off', yml: yml({ api: 'off' }) }),
    ])
    await untilMembers(web, 4)
    for (const node of ['web', 'ctl', 'ro', 'off']) await untilState(child(node), 'running')
  })
  after(() => cluster[Symbol.dispose]())

  test('returns the cluster, the node and the logs of the child', async () => {
    await eventually(async () => {
      const { text } = await curl(child('web'), `${API}/v1/services`)
      const roles = JSON.parse(text).services.map(({ role }: { role: string }) => role)
      assert.deepEqual(roles, ['ctl', 'off', 'ro', 'web'])
    })
    const { members } = JSON.parse((await curl(child('web'), `${API}/v1/members`)).text)
    assert.equal(members.length, 4)
    await untilEqual(async () => (await curl(child('web'), `${API}/readyz`)).status, 200)
    const logs = await curl(child('web'), `${API}/v1/children/tools/logs`)
    assert.deepEqual([logs.status, logs.text], [200, ''])
    assert.match((await curl(child('web'), `${API}/metrics`)).text, /serfnode_members.* 4\n/)
  })

  test('answers a watch when the change happens', async () => {
    let { index } = JSON.parse((await curl(child('web'), `${API}/v1/members`)).text)
    // An unrelated change may end the watch first.
    const untilFive = eventually(async () => {
      const { text } = await curl(child('web'), `${API}/v1/members?watch=${index}&wait=60s`)
      const body = JSON.parse(text)
      index = body.index
      assert.equal(body.members.length, 5)
    })
    const late = await cluster.start('late', { role: 'late', yml: yml() })
    await untilFive
    await docker('rm', '-f', late)
  })

  test('emits an event that other nodes receive, and runs a query', async () => {
    assert.equal(
      (await post('web', '/v1/events', { name: 'deploy', payload: { v: 3 } })).status,
      202,
    )
    await eventually(async () => {
      const { events } = JSON.parse((await control(ctl, '/v1/events')).text)
      const event = events.find(({ name }: { name?: string }) => name === 'deploy')
      assert.equal(event?.payload, '{"v":3}')
    })
    const query = { name: 'where', filter: { role: 'ctl' }, timeout_ms: 60_000 }
    const { answers, silent } = JSON.parse((await post('web', '/v1/queries', query)).text)
    assert.deepEqual([answers.length, silent], [1, []])
    assert.equal(JSON.parse(answers[0].payload).role, 'ctl')
  })

  test('enforces the access levels read, events, control and off', async () => {
    const rights: Record<string, number[]> = {}
    for (const node of ['ro', 'web', 'ctl', 'off']) {
      const read = await curl(child(node), `${API}/v1/node`)
      const emitted = await post(node, '/v1/events', { name: 'x' })
      const refused = await post(node, '/v1/children/nobody/start')
      rights[node] = [read.status, emitted.status, refused.status]
    }
    assert.deepEqual(rights, {
      ro: [200, 403, 403],
      web: [200, 202, 403],
      ctl: [200, 202, 404],
      off: [0, 0, 0],
    })
    assert.equal((await control(cluster.container('off'), '/v1/node')).status, 200)
  })

  test('refuses requests from a web page in a browser', async () => {
    const getWithHeaders = (...headers: string[]) =>
      curl(child('web'), ...headers.flatMap((header) => ['-H', header]), `${API}/v1/node`)
    assert.equal((await getWithHeaders('Host: evil.example')).status, 421)
    assert.equal((await getWithHeaders('Origin: http://evil.example')).status, 403)
  })

  test('hides the control socket from children', async () => {
    const listing = await tryDocker(['exec', child('web'), 'ls', '/run/serfnode'])
    assert.notEqual(listing.code, 0)
  })

  test('keeps a stopped child stopped until it is started', async () => {
    const tools = child('ctl')
    const act = async (verb: string): Promise<void> => {
      const { status, text } = await control(ctl, `/v1/children/tools/${verb}`, { method: 'POST' })
      assert.equal(status, 204, text)
    }
    await act('stop')
    await untilChild(ctl, 'tools', { state: 'stopped', last_reason: 'stopped manually' })
    await pause(2_000)
    assert.equal(await containerState(tools), 'exited')
    await act('start')
    await untilChild(ctl, 'tools', { state: 'running' })
    const before = await containerFingerprint(tools)
    await act('restart')
    await untilChild(ctl, 'tools', { state: 'running' })
    assert.notEqual(await containerFingerprint(tools), before)
    const unknownChild = await control(ctl, '/v1/children/nobody/stop', { method: 'POST' })
    assert.equal(unknownChild.status, 404)
  })

  test('works as the sh, Python and Node examples in its reference say', async () => {
    const address = await containerAddress(web)
    // The examples follow changes forever, or for two seconds, which may end before the first change.
    const following = [
      ['sh', '-c', snippet('sh').replace('--max-time 2', '--max-time 600')],
      ['python3', '-c', snippet('python')],
    ].map((line) => startProgram('docker', ['exec', child('web'), ...line]))
    for (const program of following) await untilPrinted(program, /^event: hello/m)
    const folder = join(cluster.folder, 'serfnode')
    mkdirSync(folder)
    const exports = { types: './dist/client/index.d.ts', default: './dist/client/index.js' }
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module', exports }))
    await buildClient(join(folder, 'dist/client'))
    await inside(web, 'mkdir', '-p', '/try/node_modules')
    await docker('cp', folder, `${web}:/try/node_modules/serfnode`)
    writeFileSync(join(cluster.folder, 'use.mjs'), snippet('js'))
    await docker('cp', join(cluster.folder, 'use.mjs'), `${web}:/try/use.mjs`)
    const node = await inside(web, 'node', '/try/use.mjs')
    for (const output of [...following.map((program) => program.output()), node]) {
      assert.match(output, new RegExp(address.replaceAll('.', '\\.')))
      assert.match(output, /"?role\\?"?: ?\\?"web/)
    }
  })
})
