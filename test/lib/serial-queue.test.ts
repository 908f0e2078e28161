import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createSerialQueue } from '../../src/lib/async.ts'
import { pause } from '../../src/lib/time.ts'

test('a serial queue starts each task after the previous one has settled, even if it failed', async () => {
  const enqueue = createSerialQueue()
  const done: string[] = []
  const first = enqueue(async () => {
    await pause(10)
    done.push('first')
    throw new Error('of the first')
  })
  const second = enqueue(async () => {
    done.push('second')
    return 2
  })
  await assert.rejects(first, /of the first/)
  assert.equal(await second, 2)
  assert.deepEqual(done, ['first', 'second'])
})
