import assert from 'node:assert/strict'
import { test } from 'node:test'
import { removeUnneededCopies } from '../../../src/runtime/mounts/remove-copies.ts'
import {
  copyMarkerName,
  copyVolumeName,
  isMountCopyVolume,
} from '../../../src/runtime/mounts/stored-copies.ts'
import { createStockedEngine } from '../stocked-engine.ts'

const HASH = 'a'.repeat(32)
const VOLUMES = [copyVolumeName(HASH), copyMarkerName(HASH)]

/** Whether another try is asked for, and what is gone, on h2. */
const remove = async ({
  isMounted = false,
  spared = [] as string[],
  somewhere = [] as string[],
}) => {
  const engine = createStockedEngine()
  for (const name of VOLUMES) await engine.docker.createVolume(name)
  if (isMounted) await engine.replica('shop/web/1', { mounts: [`${VOLUMES[0]}:/x:ro`] })
  const silent = { id: 'h1', docker: { inspectVolume: () => Promise.reject(new Error('silent')) } }
  const options = { docker: engine.docker, self: 'h2', others: [silent], spare: () => spared }
  let isAnyInUse: boolean | undefined
  const gone = await engine.removedBy(async () => {
    isAnyInUse = await removeUnneededCopies({ everywhere: [], somewhere }, options)
  })
  return [isAnyInUse, gone]
}

test('the removal of copies asks for another try only while one is mounted or was just sent', async () => {
  assert.deepEqual(await remove({}), [false, VOLUMES])
  assert.deepEqual(await remove({ isMounted: true }), [true, []])
  assert.deepEqual(await remove({ spared: [HASH] }), [true, []])
})

test('the last copy of a release is not left to a host that does not answer', async () => {
  assert.deepEqual(await remove({ somewhere: [HASH] }), [false, []])
})

test("a user's volume with a similar name is no copy", () => {
  assert.deepEqual([...VOLUMES, 'serfnode-mount-mine'].map(isMountCopyVolume), [true, true, false])
})
