// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, afterEach, before, describe, test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { aliveMembers, testCluster, untilMembers, untilState } from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { type DockerProxy, startDockerProxy } from '../../support/docker-proxy.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import {
  containerFingerprint,
  countLines,
  hasPath,
  readLog,
  servicePid,
  untilChild,
  untilLogged,
} from '../../support/node.ts'

const sleeper = { image: BASE, command: 'sleep 1d', init: true }
const yml = JSON.stringify({ children: [{ one: sleeper }, { two: sleeper }] })

describe('a node whose Docker socket is faulty', () => {
  const cluster = testCluster('outage')
  // Mount the folder instead of the socket, so that the node sees a recreated socket.
  const folder = join(cluster.folder, 'engine')
  const socketPath = join(folder, 'docker.sock')
  let proxy: DockerProxy
  let nodeCount = 0

  before(async () => {
    mkdirSync(folder)
    proxy = await startDockerProxy({ socketPath })
  })
  afterEach(() => proxy.heal())
  after(async () => {
    cluster[Symbol.dispose]()
    await proxy.close()
  })

  const start = async (): Promise<string> => {
    const env = { DOCKER_SOCKET: '/engine/docker.sock' }
    const args = ['-v', `${folder}:/engine`]
    const name = `node-${nodeCount++}`
    await cluster.start(name, { yml, socket: false, env, args })
    return name
  }
  const untilRunning = async (name: string): Promise<void> => {
    for (const child of ['one', 'two']) await untilState(cluster.child(name, child), 'running')
  }
  /** Asserts one container per child, and that the agent was never restarted. */
  const assertIntact = async (name: string, agent?: string): Promise<void> => {
    const node = cluster.container(name)
    for (const child of ['one', 'two']) await untilChild(node, child, { state: 'running' })
    const id = await docker('inspect', '-f', '{{.Id}}', node)
    const filters = ['--filter', `label=io.serfnode.owner=${id}`]
    await untilEqual(
      async () =>
        (await docker('ps', '-a', ...filters, '--format', '{{.Names}}')).split('\n').sort(),
      ['one', 'two'].map((child) => cluster.child(name, child)),
    )
    assert.equal(await servicePid(node, 'agent'), agent ?? (await originalAgentPid(name)))
  }
  /** Waits until two nodes list the same members, and thus each other. */
  const untilTogether = (one: string, other: string): Promise<void> =>
    eventually(async () => assert.deepEqual(await aliveMembers(one), await aliveMembers(other)), {
      every: 100,
    })
  // s6-svdt prints nothing for a service that has never exited.
  const originalAgentPid = async (name: string): Promise<string> => {
    const node = cluster.container(name)
    const deaths = await inside(node, 's6-svdt', '/run/service/agent')
    assert.equal(deaths, '')
    return servicePid(node, 'agent')
  }

  test('starts when every response is slow', async () => {
    proxy.fault({ path: /./, fault: { type: 'delay', ms: 200 } })
    const name = await start()
    await untilRunning(name)
    proxy.heal()
    await assertIntact(name)
  })

  test('creates each child once when the engine returns 500 and loses responses', async () => {
    const times = 3
    const lost = { type: 'lose-answer' } as const
    const failure = { type: 'status', status: 500 } as const
    proxy.fault({ method: 'GET', path: /^\/containers\/json/, fault: failure, times })
    proxy.fault({ method: 'POST', path: /^\/containers\/create/, fault: failure, times: 1 })
    proxy.fault({ method: 'POST', path: /^\/containers\/create/, fault: lost, times })
    proxy.fault({ method: 'POST', path: /^\/containers\/\w+\/start/, fault: failure, times })
    proxy.fault({ method: 'POST', path: /^\/containers\/\w+\/start/, fault: lost, times })
    proxy.fault({ method: 'GET', path: /^\/images\//, fault: { type: 'drop' }, times })
    const name = await start()
    await untilRunning(name)
    await assertIntact(name)
  })

  test('recovers when responses hang or are truncated and the event stream breaks', async () => {
    const name = await start()
    await untilRunning(name)
    await assertIntact(name)
    proxy.fault({ path: /^\/events/, fault: { type: 'drop' }, times: 3 })
    proxy.fault({ path: /^\/containers\/json/, fault: { type: 'truncate', bytes: 20 }, times: 5 })
    proxy.fault({ path: /^\/containers\/\w+\/json/, fault: { type: 'hang' }, times: 2 })
    proxy.cut()
    await docker('kill', cluster.child(name, 'one'))
    await untilRunning(name)
    await assertIntact(name)
  })

  test('does not found a second cluster while the engine hides the existing one', async () => {
    const existing = await cluster.start('there')
    await inside(existing, '/me')
    const readPaths = /^\/containers\/\w+\/(archive|exec)/
    proxy.fault({ path: readPaths, fault: { type: 'status', status: 500 } })
    const before = proxy.requests.length
    const name = await start()
    await eventually(() => {
      const paths = proxy.requests.slice(before).map((request) => request.split(' ')[1] ?? '')
      const tries = paths.filter((path) => readPaths.test(path)).length
      assert.ok(tries > 10, `${tries} tries to read`)
    })
    const node = cluster.container(name)
    assert.equal(await hasPath(node, '/var/lib/serfnode/secret.json'), false)
    proxy.heal()
    await untilTogether(node, existing)
    assert.equal(
      await inside(node, 'cat', '/var/lib/serfnode/secret.json'),
      await inside(existing, 'cat', '/var/lib/serfnode/secret.json'),
    )
  })

  test('leaves children running during an engine outage, logs it once, and resumes afterwards', async () => {
    const name = await start()
    const node = cluster.container(name)
    const [one, two] = ['one', 'two'].map((child) => cluster.child(name, child)) as [string, string]
    await untilRunning(name)
    await untilChild(node, 'two', { state: 'running' })
    const agent = await servicePid(node, 'agent')
    const fingerprint = await containerFingerprint(one)
    // Children start before the node has joined, and it needs the engine to get the secret.
    await inside(node, '/me')

    await proxy.close()
    const other = await cluster.start(`other-${name}`)
    await docker('kill', two)
    await untilLogged(node, /could not query the Docker engine about the children/)
    // Allow many retries. There is no condition to wait for.
    await pause(5_000)
    // Membership does not need the engine.
    await untilTogether(node, other)

    proxy = await startDockerProxy({ socketPath })
    await untilState(two, 'running')
    await assertIntact(name, agent)
    assert.equal(await containerFingerprint(one), fingerprint)
    const log = await readLog(node)
    await eventually(async () => {
      assert.equal(countLines(await readLog(node), /the Docker engine answers again/), 1)
    })
    assert.equal(countLines(log, /could not query the Docker engine about the children/), 1)
  })
})

describe('a node without a Docker socket', () => {
  const cluster = testCluster('blind')
  after(() => cluster[Symbol.dispose]())

  test('logs once what to add, joins the cluster, and reports why its children do not start', async () => {
    const a = await cluster.start('a')
    await inside(a, '/me')
    const token = await inside(a, 'serfnode', 'token')
    const blind = await cluster.start('blind', {
      yml,
      socket: false,
      env: { SERFNODE_TOKEN: token },
    })
    await untilMembers(a, 2)
    await untilMembers(blind, 2)
    const hint = /no Docker socket.*add -v \/var\/run\/docker\.sock/
    assert.equal(countLines(await untilLogged(blind, hint), hint), 1)
    const { last_reason } = await untilChild(blind, 'one', { state: 'waiting' })
    assert.match(last_reason ?? '', /no Docker socket/)
  })
})
