// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { type DockerProxy, startDockerProxy } from '../../support/docker-proxy.ts'
import { eventually } from '../../support/eventually.ts'
import { docker, inspectChild, sleeper, startStandIn, sweep } from '../stand-in-node.ts'

const SUITE = 'faults'
/** So long that a test ends only because nothing waits for it. */
const AN_HOUR_MS = 3_600_000

describe('an engine that misbehaves', { concurrency: 2 }, () => {
  const proxies: DockerProxy[] = []
  let opened = 0
  const open = async (timeoutMs = 60_000) => {
    const socketPath = join(tmpdir(), `sntest-children-${process.pid}-${opened}.sock`)
    opened += 1
    const proxy = await startDockerProxy({ socketPath })
    proxies.push(proxy)
    return { proxy, docker: connectDocker({ socketPath, timeoutMs }) }
  }
  before(() => sweep(SUITE))
  after(async () => {
    for (const proxy of proxies) await proxy.close()
    await sweep(SUITE)
  })

  test('loses the answers to create and start: one child, running', async () => {
    const node = await startStandIn(SUITE)
    const engine = await open()
    engine.proxy.fault({ path: /\/create/, fault: { type: 'lose-answer' }, times: 2 })
    engine.proxy.fault({ path: /\/start/, fault: { type: 'lose-answer' }, times: 1 })
    const run = node.supervise([sleeper('c1'), sleeper('c2')], engine)
    await run.until('c2', { state: 'running' })
    await run.until('c1', { state: 'running' })
    assert.equal(
      (await docker.listContainers({ all: true, labels: [`io.serfnode.owner=${node.id}`] })).length,
      2,
    )
    await run.end()
  })

  test('answers 500 for a while: said once, nothing doubled, all up afterwards', async () => {
    const node = await startStandIn(SUITE)
    const engine = await open()
    engine.proxy.fault({
      path: /^\/(containers|events|images)/,
      fault: { type: 'status', status: 500 },
    })
    const run = node.supervise([sleeper('app')], engine)
    await eventually(() => assert.match(run.view().trouble ?? '', /fault/))
    await eventually(() =>
      assert.ok(engine.proxy.requests.length > 8, `${engine.proxy.requests.length} calls`),
    )
    engine.proxy.heal()
    await run.until('app', { state: 'running' })
    assert.equal(run.view().trouble, undefined)
    const said = run.log.lines.filter(({ message }) =>
      /could not ask the Docker engine/.test(message),
    )
    assert.ok(said.length <= 2, JSON.stringify(said))
    assert.equal((await inspectChild(node.id)).size, 1)
    await run.end()
  })

  test('cuts its events off: a child that ends meanwhile is seen and started again', async () => {
    const node = await startStandIn(SUITE)
    const engine = await open()
    const run = node.supervise([sleeper('app')], engine)
    await run.until('app', { state: 'running' })
    const heal = engine.proxy.fault({ path: /^\/events/, fault: { type: 'drop' } })
    engine.proxy.cut()
    await docker.killContainer(`app_app_${node.name}`)
    heal()
    await run.until('app', { state: 'running', restarts: 1 })
    await run.end()
  })

  test('takes its time over a start that the stop of the node meets: the child does not come up after', async () => {
    const node = await startStandIn(SUITE)
    const engine = await open()
    engine.proxy.fault({ path: /\/start/, fault: { type: 'delay', ms: 700 } })
    const run = node.supervise([sleeper('app')], engine)
    await eventually(
      () =>
        assert.equal(
          engine.proxy.requests.some((call) => /\/start/.test(call)),
          true,
        ),
      {
        every: 5,
      },
    )
    await run.stopAll({ deadlineMs: AN_HOUR_MS })
    const child = await docker.inspectContainer(`app_app_${node.name}`)
    assert.equal(child.State.Status, 'exited')
  })

  test('answers 500 once at the stop of the node: the children are stopped all the same', async () => {
    const node = await startStandIn(SUITE)
    const engine = await open(1_000)
    const run = node.supervise([sleeper('app')], engine)
    await run.until('app', { state: 'running' })
    const list = { path: /^\/containers\/json/, times: 1 }
    engine.proxy.fault({ ...list, fault: { type: 'status', status: 500 } })
    engine.proxy.fault({ ...list, fault: { type: 'hang' } })
    await run.stopAll({ deadlineMs: AN_HOUR_MS })
    const child = await docker.inspectContainer(`app_app_${node.name}`)
    assert.equal(child.State.Status, 'exited')
    const said = run.log.lines.filter(({ message }) => /stopped/.test(message))
    assert.deepEqual(
      said.map(({ message }) => message),
      ['the children are stopped'],
    )
  })

  test('hangs: the view stays as it was, and a stop of the node does not hang with it', async () => {
    const node = await startStandIn(SUITE)
    const engine = await open(1_000)
    const run = node.supervise([sleeper('app')], { ...engine, relistMs: 200 })
    await eventually(() => assert.deepEqual(run.view().up, ['app']))
    engine.proxy.fault({ path: /./, fault: { type: 'hang' } })
    await eventually(() => assert.match(run.view().trouble ?? '', /no answer/))
    assert.deepEqual(run.view().up, ['app'])
    await run.stopAll({ deadlineMs: 3000 })
  })

  test('shuts down: the node does not wait for it, as it stops the children itself', async () => {
    const node = await startStandIn(SUITE)
    const engine = await open()
    const run = node.supervise([sleeper('app')], engine)
    await run.until('app', { state: 'running' })
    await engine.proxy.close()
    await run.stopAll({ deadlineMs: AN_HOUR_MS })
    assert.match(run.log.lines.at(-1)?.message ?? '', /stops the children itself/)
  })
})
