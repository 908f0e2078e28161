// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import {
  docker,
  inspectParentNode,
  listChildren,
  listInterfaces,
  sleeper,
  startStandIn,
  supervise,
  sweep,
} from '../stand-in-node.ts'

const SUITE = 'network'

describe('children of a node that restarts', { concurrency: 2 }, () => {
  before(() => sweep(SUITE))
  after(() => sweep(SUITE))

  test('are restarted into the new network with a grace of two seconds if they kept running', async () => {
    const node = await startStandIn(SUITE)
    // The stubborn child exits only on SIGKILL.
    const children = [
      sleeper('app'),
      sleeper('stubborn', { init: false, stop_grace_period: undefined }),
    ]
    const first = node.supervise(children)
    await first.until('stubborn', { state: 'running' })
    await first.end()
    const before = await listChildren(node.id)

    await docker.restartContainer(node.id, { timeoutS: 1 })
    const lost = await listInterfaces(before.get('app')?.Id ?? '')
    assert.deepEqual(lost, ['lo'])
    const graces: (number | undefined)[] = []
    const restartContainer: typeof docker.restartContainer = (id, options) => {
      graces.push(options?.timeoutS)
      return docker.restartContainer(id, options)
    }
    const second = supervise(await inspectParentNode(node.id, SUITE), children, {
      docker: { ...docker, restartContainer },
    })
    assert.deepEqual(second.view().up, [])
    for (const name of ['app', 'stubborn']) {
      await eventually(async () => {
        const interfaces = await listInterfaces(before.get(name)?.Id ?? '')
        assert.ok(interfaces.includes('eth0'), `${name} sees ${interfaces}`)
      })
    }
    assert.deepEqual(graces, [2, 2])
    await eventually(() => assert.deepEqual(second.view().up, ['app', 'stubborn']))
    const { restarts, last_reason } = second.status('app')
    assert.deepEqual([restarts, last_reason], [1, 'its node has a new network'])
    const { NetworkSettings } = await docker.inspectContainer(node.id)
    const me = (await docker.readFile(before.get('app')?.Id ?? '', '/me.json')) ?? ''
    assert.equal(JSON.parse(me).inspect.NetworkSettings.SandboxKey, NetworkSettings.SandboxKey)
    await second.end()
  })

  test('are stopped in reverse order, kept, and started again as the same containers', async () => {
    const node = await startStandIn(SUITE)
    const children = [sleeper('c1'), sleeper('c2')]
    const first = node.supervise(children)
    await first.until('c2', { state: 'running' })
    const before = await listChildren(node.id)
    await first.stopAll({ deadlineMs: 60_000 })
    const [c1, c2] = await Promise.all(
      ['c1', 'c2'].map((name) => docker.inspectContainer(before.get(name)?.Id ?? '')),
    )
    assert.equal(c1?.State.Running || c2?.State.Running, false)
    assert.ok((c2?.State.FinishedAt ?? '') < (c1?.State.FinishedAt ?? ''))

    await docker.restartContainer(node.id, { timeoutS: 1 })
    const second = supervise(await inspectParentNode(node.id, SUITE), children)
    await second.until('c2', { state: 'running', restarts: 0 })
    const now = await listChildren(node.id)
    for (const name of ['c1', 'c2']) {
      assert.equal(now.get(name)?.Id, before.get(name)?.Id)
      assert.ok((await listInterfaces(now.get(name)?.Id ?? '')).includes('eth0'))
    }
    await second.end()
  })

  test('are killed within the deadline of the node if they ignore the stop signal', async () => {
    const node = await startStandIn(SUITE)
    const stubborn = { init: false, stop_grace_period: 3_600_000 }
    const run = node.supervise([sleeper('c1', stubborn), sleeper('c2', stubborn), sleeper('c3')])
    await run.until('c3', { state: 'running' })
    // Long enough for the engine to list the children, and far shorter than their grace period.
    await run.stopAll({ deadlineMs: 15_000 })
    await eventually(async () => {
      for (const { State } of (await listChildren(node.id)).values()) assert.equal(State, 'exited')
    })
  })

  test('are all down after the node stops at any moment of their start', async () => {
    for (const ms of [0, 40, 120, 250, 400]) {
      const node = await startStandIn(SUITE)
      const run = node.supervise([sleeper('c1'), sleeper('c2')])
      await new Promise((resolve) => setTimeout(resolve, ms))
      await run.stopAll({ deadlineMs: 60_000 })
      const states = [...(await listChildren(node.id)).values()].map(({ State }) => State)
      assert.ok(!states.includes('running'), `after ${ms} ms: ${states}`)
      await docker.removeContainer(node.id, { force: true })
    }
  })
})
