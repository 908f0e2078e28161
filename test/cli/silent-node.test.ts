import assert from 'node:assert/strict'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { LABEL } from '../../src/runtime/labels.ts'
import { createStockedHost } from './stocked-host.ts'

for (const command of [
  'pause',
  'unpause',
  'ps',
  'ps --format json',
  'ls',
  'top',
  'images',
  'volumes',
  'logs',
]) {
  test(`compose ${command} fails and says why if the node of its host does not answer`, async (t) => {
    const host = createStockedHost(t)
    const line = `compose -p shop ${command}`
    await host.succeed(line)
    const node = await host.startNode({}, true)
    await host.refuses(line, /left out: the node of this host is stopped/)
    await host.docker.startContainer(node)
    await host.succeed(line)
    delete host.answers['/v1/hosts']
    await host.refuses(line, /left out: the node of this host has restarted or stopped/)
  })
}

test('ps fails and says why if the running node of its host does not answer', async (t) => {
  const host = createStockedHost(t)
  const status = { id: 'h1.1', name: 'h1', role: 'host', cluster: 'default', phase: 'up' }
  Object.assign(host.docker, { readText: async () => JSON.stringify(status) })
  await host.startNode()
  await host.succeed('ps --json')
  delete host.answers['/v1/hosts']
  await host.refuses('ps --json', /other hosts are left out/)
})

for (const line of [
  'start web',
  'restart web',
  'compose start',
  'compose restart',
  'compose restart db',
]) {
  test(`${line} fails if the running node of its host does not answer`, async (t) => {
    const host = createStockedHost(
      t,
      '{ name: shop, services: { web: { image: a }, db: { image: a } } }',
    )
    await host.startNode()
    await host.replica('shop/web/1', { isStopped: true })
    delete host.answers['/v1/hosts']
    await host.refuses(line, /does not answer, so nothing was started/)
  })
}

for (const line of ['stop web', 'compose stop', 'compose kill', 'compose rm -sf']) {
  test(`${line} does its part and fails if the node of its host does not answer`, async (t) => {
    const host = createStockedHost(t, '{ name: shop, services: { web: { image: a } } }')
    await host.startNode({}, true)
    const id = await host.replica('shop/web/1')
    Object.assign(host.docker, {
      readText: async () => undefined,
      killContainer: (killed: string) => host.docker.stopContainer(killed, { timeoutS: 0 }),
    })
    const { code, stderr } = await host.command(line)
    assert.match(stderr, /other hosts are left out/)
    assert.doesNotMatch(stderr, /error/)
    assert.equal(code, 1)
    assert.ok((await host.docker.listContainers()).every(({ Id }) => Id !== id))
  })
}

test('compose cp writes to this engine, and fails unless the node of its host answers', async (t) => {
  const host = createStockedHost(t, '{ name: shop, services: { web: { image: a } } }')
  const node = await host.startNode({}, true)
  await host.replica('shop/web/1')
  let written = ''
  Object.assign(host.docker, {
    statPath: async () => ({ type: 'directory' }),
    putArchive: async (_id: string, _folder: string, tar: AsyncIterable<Buffer>) => {
      written = await text(tar)
    },
  })
  const line = 'compose cp compose.yaml web:/tmp'
  await host.refuses(line, /other hosts are left out/)
  assert.match(written, /name: shop/)
  await host.docker.startContainer(node)
  await host.succeed(line)
})

test('logs only warns if the node of its host is stopped', async (t) => {
  const host = createStockedHost(t)
  Object.assign(host.docker, { readText: async () => undefined, logs: async function* () {} })
  await host.startNode({}, true)
  await host.replica('shop/web/1')
  assert.match(await host.succeed('logs web'), /other hosts are left out/)
})

test('compose wait takes no project down whose replicas on other hosts it cannot see', async (t) => {
  const host = createStockedHost(t, '{ name: shop, services: { web: { image: a } } }')
  await host.startNode({}, true)
  const id = await host.replica('shop/web/1')
  await host.docker.stopContainer(id, { timeoutS: 0 })
  await host.refuses('compose wait web --down-project', /other hosts are left out/)
  await host.docker.inspectContainer(id)
})

test('ps says that replicas are missing while the node of its host starts, or is stopped', async (t) => {
  const host = createStockedHost(t)
  Object.assign(host.docker, { readText: async () => undefined, logs: async function* () {} })
  await host.run('web', { [LABEL.image]: '1.18.0' })
  assert.doesNotMatch(await host.succeed('ps'), /left out/)
  const node = await host.startNode()
  assert.match(await host.succeed('ps'), /left out: the node of this host is starting/)
  await host.docker.stopContainer(node, { timeoutS: 0 })
  assert.match(await host.succeed('ps'), /left out: .* docker start serfnode-host/)
})

for (const command of ['up', 'down']) {
  test(`${command} says how to resume the paused node of its host`, async (t) => {
    const host = createStockedHost(t, '{ name: shop, services: { web: { image: a } } }')
    const node = await host.docker.inspectContainer(await host.startNode())
    const paused = { ...node, State: { ...node.State, Status: 'paused' } }
    Object.assign(host.docker, { inspectContainer: async () => paused })
    await host.refuses(command, /docker unpause serfnode-host/)
  })
}

test('status does not advise to start both nodes of an interrupted upgrade', async (t) => {
  const host = createStockedHost(t)
  Object.assign(host.docker, { readText: async () => undefined })
  const old = await host.startNode({}, true)
  await host.refuses('status', /docker start serfnode-host/)
  await host.docker.renameContainer(old, `serfnode-host_before_${old.slice(0, 12)}`)
  await host.startNode({}, true)
  await host.refuses('status', /engine\nthe replacement of a node was interrupted/)
})
