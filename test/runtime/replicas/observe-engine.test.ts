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
