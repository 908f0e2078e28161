// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { type DockerProxy, startDockerProxy } from '../../support/docker-proxy.ts'
import { eventually } from '../../support/eventually.ts'
import { docker, listChildren, sleeper, startStandIn, sweep } from '../stand-in-node.ts'

const SUITE = 'faults'
/** So long that a test finishes only if nothing waits for the deadline. */
const AN_HOUR_MS = 3_600_000

describe('when the engine', { concurrency: 2 }, () => {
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

  test('loses the responses to create and start, each child still gets one running container', async () => {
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

  test('answers 500 for a while, the error is logged sparingly and the child then starts once', async () => {
    const node = await startStandIn(SUITE)
    const engine = await open()
    engine.proxy.fault({
      path: /^\/(containers|events|images)/,
      fault: { type: 'status', status: 500 },
    })
    const run = node.supervise([sleeper('app')], engine)
    await eventually(() => assert.match(run.view().engineError ?? '', /fault/))
    await eventually(() =>
      assert.ok(engine.proxy.requests.length > 8, `${engine.proxy.requests.length} calls`),
    )
    engine.proxy.heal()
    await run.until('app', { state: 'running' })
    assert.equal(run.view().engineError, undefined)
    const logged = run.log.lines.filter(({ message }) =>
      /could not query the Docker engine/.test(message),
    )
    assert.ok(logged.length <= 2, JSON.stringify(logged))
    assert.equal((await listChildren(node.id)).size, 1)
    await run.end()
  })

  test('cuts off its events, a child that exits in the meantime is still restarted', async () => {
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

  test('delays a start while the node stops, the child does not come up afterwards', async () => {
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

  test('answers 500 once while the node stops, the children are still stopped', async () => {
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
    const logged = run.log.lines.filter(({ message }) => /stopped/.test(message))
    assert.deepEqual(
      logged.map(({ message }) => message),
      ['the children are stopped'],
    )
  })

  test('hangs, the view keeps its last state and the node can still stop', async () => {
    const node = await startStandIn(SUITE)
    const engine = await open(1_000)
    const run = node.supervise([sleeper('app')], { ...engine, resyncMs: 200 })
    await eventually(() => assert.deepEqual(run.view().up, ['app']))
    engine.proxy.fault({ path: /./, fault: { type: 'hang' } })
    await eventually(() => assert.match(run.view().engineError ?? '', /no answer/))
    assert.deepEqual(run.view().up, ['app'])
    await run.stopAll({ deadlineMs: 3000 })
  })

  test('shuts down, the node leaves stopping the children to it', async () => {
    const node = await startStandIn(SUITE)
    const engine = await open()
    const run = node.supervise([sleeper('app')], engine)
    await run.until('app', { state: 'running' })
    await engine.proxy.close()
    await run.stopAll({ deadlineMs: AN_HOUR_MS })
    assert.match(run.log.lines.at(-1)?.message ?? '', /stops the children itself/)
  })
})
