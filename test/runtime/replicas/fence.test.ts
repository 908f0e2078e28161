import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { SILENT_LOG } from '../../../src/lib/log.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createFence } from '../../../src/runtime/replicas/fence.ts'
import { untilEqual } from '../../support/eventually.ts'
import { container } from './fixtures.ts'

const DEADLINE = 100_000

/** An engine whose containers, given as states by replica id, ignore their stop signal. */
const setUp = (t: TestContext, states: Record<string, string>) => {
  const calls: string[] = []
  const world = { now: 0, lists: 0, failures: 0 }
  const docker = {
    listContainers: async () => {
      world.lists++
      if (world.failures-- > 0) throw new Error('no answer')
      return Object.entries(states).map(([Id, State]) => ({
        Id,
        State,
        Labels: { [LABEL.replica]: Id },
      }))
    },
    stopContainer: (id: string, { timeoutS }: { timeoutS: number }) =>
      new Promise(() => calls.push(`stop ${id} ${timeoutS}`)),
    killContainer: async (id: string) => {
      calls.push(`kill ${id}`)
      states[id] = 'exited'
    },
  }
  const stop = new AbortController()
  t.after(() => stop.abort())
  const options = { docker, log: SILENT_LOG, signal: stop.signal }
  const fence = createFence(options as never, () => world.now)
  /** Resolves to the calls that the next look at the engine has caused. */
  const at = async (now: number): Promise<string[]> => {
    Object.assign(world, { now, lists: 0 })
    fence.endBy(new Map([['shop/db/1', DEADLINE]]))
    await untilEqual(() => world.lists > 0, true)
    return calls.splice(0)
  }
  return { fence, world, at }
}

describe('the fence', { concurrency: true }, () => {
  test('signals a container 10 s before its deadline if nothing else has, and then kills it', async (t) => {
    const { at } = setUp(t, { 'shop/db/1': 'running' })
    assert.deepEqual(await at(DEADLINE - 10_001), [])
    assert.deepEqual(await at(DEADLINE - 10_000), ['stop shop/db/1 10'])
    assert.deepEqual(await at(DEADLINE - 1), [])
    assert.deepEqual(await at(DEADLINE), ['kill shop/db/1'])
  })

  test('kills a container whose stop is under way, without a second stop signal', async (t) => {
    const { fence, at } = setUp(t, { 'shop/db/1': 'running' })
    void fence.docker.stopContainer('shop/db/1', { timeoutS: 600 })
    assert.deepEqual(await at(DEADLINE - 5_000), ['stop shop/db/1 600'])
    assert.deepEqual(await at(DEADLINE), ['kill shop/db/1'])
  })

  test('kills each container of the replica that has a process, and no other', async (t) => {
    const { at } = setUp(t, {
      'shop/db/1/a': 'paused',
      'shop/db/1/b': 'stopping',
      'shop/db/1/c': 'exited',
      'shop/db/10': 'running',
      'shop/web/1': 'running',
    })
    assert.deepEqual(await at(DEADLINE), ['kill shop/db/1/a', 'kill shop/db/1/b'])
  })

  test('goes on after a failed call, and kills a container that has started again', async (t) => {
    const states = { 'shop/db/1': 'running' }
    const { world, at } = setUp(t, states)
    world.failures = 1
    assert.deepEqual(await at(DEADLINE), [])
    assert.deepEqual(await at(DEADLINE), ['kill shop/db/1'])
    states['shop/db/1'] = 'running'
    assert.deepEqual(await at(DEADLINE), ['kill shop/db/1'])
  })

  test('does not ask the engine while there is no deadline', (t) => {
    const { fence, world } = setUp(t, {})
    fence.endBy(new Map())
    assert.equal(world.lists, 0)
  })

  test('shortens only a grace period that outlasts the deadline, until that is withdrawn', async (t) => {
    const { fence, at } = setUp(t, {})
    const limit = (id: string, stopTimeoutS: number) => {
      const limited = fence.withDeadline(container(id, 'a', { stopTimeoutS }))
      return [limited.stopTimeoutS, limited.isUrgent]
    }
    await at(0)
    assert.deepEqual(limit('shop/db/1', 600), [100, true])
    assert.deepEqual(limit('shop/db/1', 30), [30, true])
    assert.deepEqual(limit('shop/web/1', 600), [600, undefined])
    fence.endBy(new Map())
    assert.deepEqual(limit('shop/db/1', 600), [600, undefined])
  })
})
