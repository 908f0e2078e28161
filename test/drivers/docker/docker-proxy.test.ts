// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, beforeEach, describe, test } from 'node:test'
import { connectDocker, type Docker } from '../../../src/drivers/docker/client.ts'
import { type DockerProxy, startDockerProxy } from '../../support/docker-proxy.ts'
import { eventually } from '../../support/eventually.ts'
import { IMAGE } from './real-engine.ts'

const NAME = 'sntest-proxied'
const Labels = { 'io.serfnode.test': '1' }
const BODY = { Image: IMAGE, Cmd: ['sleep', '600'], Labels }
const engine = connectDocker({ socketPath: '/var/run/docker.sock', timeoutMs: 60_000 })

const removeLeftovers = async () => {
  for (const { Id, Names } of await engine.listContainers({
    all: true,
    labels: ['io.serfnode.test'],
  })) {
    if (Names.some((name) => name.startsWith(`/${NAME}`))) {
      await engine.removeContainer(Id, { force: true })
    }
  }
}

describe('the fault proxy', () => {
  let proxy: DockerProxy
  let docker: Docker
  let folder: string
  before(async () => {
    await removeLeftovers()
    folder = await mkdtemp(join(tmpdir(), 'sntest-'))
    proxy = await startDockerProxy({ socketPath: join(folder, 'docker.sock') })
    const { Id } = await engine.createContainer(NAME, BODY)
    await engine.startContainer(Id)
  })
  after(async () => {
    await proxy.close()
    await rm(folder, { recursive: true })
    await removeLeftovers()
  })
  beforeEach(() => {
    proxy.heal()
    docker = connectDocker({ socketPath: proxy.socketPath, timeoutMs: 60_000 })
  })

  test('passes calls, input, output and streams through', async () => {
    assert.equal((await docker.inspectContainer(NAME)).Name, `/${NAME}`)
    const stdin = 'x'.repeat(300_000)
    assert.equal((await docker.exec(NAME, { cmd: ['cat'], stdin })).stdout, stdin)
    assert.equal((await docker.exec(NAME, { cmd: ['echo', 'a'] })).stdout, 'a\n')
    await docker.writeFiles(NAME, '/', [{ name: 'a', content: 'b', mode: 0o644 }])
    assert.equal(await docker.readFile(NAME, '/a'), 'b')
    await assert.rejects(docker.inspectContainer(`${NAME}-none`), { code: 'not-found' })
    assert.ok(proxy.requests.includes(`GET /containers/${NAME}/json`))
  })

  test('closes the open connections and still accepts new ones', async () => {
    const events = docker.events({ signal: new AbortController().signal })
    await events.opened
    proxy.cut()
    const follow = async () => {
      for await (const _ of events);
    }
    await assert.rejects(follow(), { code: 'closed', retryable: true })
    await docker.ping()
  })

  test('injects a fault only into matching requests, as often as configured', async () => {
    proxy.fault({
      method: 'POST',
      path: /^\/exec\//,
      fault: { type: 'status', status: 500, message: 'broken' },
      times: 2,
    })
    for (const stdin of [undefined, 'input']) {
      const call = docker.exec(NAME, { cmd: ['cat'], ...(stdin && { stdin }) })
      await assert.rejects(call, { code: 'server', message: /broken$/ })
    }
    assert.equal((await docker.exec(NAME, { cmd: ['cat'], stdin: 'a' })).stdout, 'a')
  })

  test('hangs, drops, truncates and delays', async () => {
    const path = /^\/containers\/json/
    const assertFault = async (type: 'hang' | 'drop' | 'truncate', code: string) => {
      const undo = proxy.fault({ path, fault: { type, bytes: 10 } })
      const timeoutMs = type === 'hang' ? 1_000 : 60_000
      const client = connectDocker({ socketPath: proxy.socketPath, timeoutMs })
      await assert.rejects(client.listContainers(), { code, retryable: true }, type)
      undo()
    }
    await assertFault('hang', 'timeout')
    await assertFault('drop', 'closed')
    await assertFault('truncate', 'closed')
    proxy.fault({ path, fault: { type: 'delay', ms: 300 } })
    const start = performance.now()
    await docker.listContainers()
    assert.ok(performance.now() - start >= 299)
  })

  test('loses the response to a request that the engine has carried out', async () => {
    const undo = proxy.fault({ path: /^\/containers\/create/, fault: { type: 'lose-answer' } })
    await assert.rejects(docker.createContainer(`${NAME}-lost`, BODY), { code: 'closed' })
    undo()
    assert.equal((await docker.inspectContainer(`${NAME}-lost`)).State.Status, 'created')
    await assert.rejects(docker.createContainer(`${NAME}-lost`, BODY), { code: 'conflict' })
  })

  test('is unreachable once it is closed', async () => {
    const socketPath = join(folder, 'other.sock')
    const other = await startDockerProxy({ socketPath })
    const client = connectDocker({ socketPath })
    await client.ping()
    await other.close()
    await eventually(() => assert.rejects(client.info(), { code: 'unreachable' }))
  })
})
