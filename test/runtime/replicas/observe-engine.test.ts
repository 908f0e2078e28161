import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createReplicaInspector } from '../../../src/runtime/replicas/observe-engine.ts'
import { createStockedEngine } from '../stocked-engine.ts'

test('a replica keeps its last state until its removal has succeeded or failed', async () => {
  const { docker, replica } = createStockedEngine()
  const [web, db] = [await replica('shop/web/1'), await replica('shop/db/1')]
  const removing = new Set([web, db])
  const { inspect } = createReplicaInspector(docker, (id) => removing.has(id))
  const states = async () => (await inspect()).map(({ State }) => State.Status)
  await inspect()
  for (const id of removing) await docker.stopContainer(id, { timeoutS: 1 })
  removing.delete(db)
  assert.deepEqual(await states(), ['running', 'exited'])
  await docker.removeContainer(web)
  assert.deepEqual(await states(), ['exited'])
})

test('passes are 20 ms apart for each removal under way, and at most half a second', async (t) => {
  const { docker, replica } = createStockedEngine()
  const ids: string[] = []
  for (let number = 1; number <= 30; number++) ids.push(await replica(`shop/web/${number}`))
  let now = 0
  t.mock.method(performance, 'now', () => now)
  const isDelayed = async (removals: number, afterMs: number): Promise<boolean> => {
    const { inspect, throttle } = createReplicaInspector(docker, (id) => ids.indexOf(id) < removals)
    await inspect()
    now += afterMs
    const beforeAnyTimer = new Promise<boolean>((resolve) => process.nextTick(resolve, true))
    return Promise.race([throttle().then(() => false), beforeAnyTimer])
  }
  assert.equal(await isDelayed(0, 0), false)
  assert.equal(await isDelayed(5, 99), true)
  assert.equal(await isDelayed(5, 100), false)
  assert.equal(await isDelayed(30, 499), true)
  assert.equal(await isDelayed(30, 500), false)
})
