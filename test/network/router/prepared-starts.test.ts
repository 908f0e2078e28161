import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createPreparedStarts } from '../../../src/network/router/prepared-starts.ts'

const setUp = () => {
  const counts = { readings: 0 }
  const engine = {
    createContainer: async (Id: string, _body: object) => ({ Id, Warnings: [] }),
    startContainer: async (_id: string) => {},
    restartContainer: async () => {},
  }
  const follow = async () => void counts.readings++
  const starts = createPreparedStarts(engine, follow, new AbortController().signal)
  const readingsOf = async (act: () => unknown): Promise<number> => {
    counts.readings = 0
    await act()
    return counts.readings
  }
  const create = (id: string) => readingsOf(() => starts.docker.createContainer(id, {} as never))
  const start = (id: string) => readingsOf(() => starts.docker.startContainer(id))
  return { starts, readingsOf, create, start }
}

describe("the host's name servers", () => {
  test('are read when a container is created, and again for each start but its first', async () => {
    const { starts, create, start } = setUp()
    starts.onRouterChange(true)
    assert.deepEqual([await create('a'), await start('a'), await start('a')], [1, 0, 1])
  })

  test('are read once for a one-off container, while its addresses are reserved', async () => {
    const { starts, readingsOf } = setUp()
    starts.onRouterChange(true)
    const reserve = () => starts.readAhead(async () => 'run', String)
    assert.equal(await readingsOf(reserve), 1)
    assert.equal(await readingsOf(() => starts.beforeStart('run')), 0)
  })

  test('are read at the first start if that comes late, or the router may lack them', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] })
    const { starts, create, start } = setUp()
    await create('early')
    starts.onRouterChange(true)
    assert.equal(await start('early'), 1)
    await create('late')
    t.mock.timers.tick(6_000)
    assert.equal(await start('late'), 1)
    await create('before-restart')
    starts.onRouterChange(false)
    starts.onRouterChange(true)
    assert.equal(await start('before-restart'), 1)
  })

  test('are read after a start by others, but not after one of several starts here', async () => {
    const { starts, readingsOf, start } = setUp()
    await start('a')
    await start('b')
    const onEvent = (id: string) => readingsOf(() => starts.onStartEvent(id))
    assert.deepEqual([await onEvent('other'), await onEvent('b'), await onEvent('a')], [1, 0, 0])
  })
})
