import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createSerialQueue } from '../../src/lib/async.ts'
import { pause } from '../../src/lib/time.ts'

test('deeds in turn begin when the one before has ended, also one that failed', async () => {
  const takeTurn = createSerialQueue()
  const done: string[] = []
  const first = takeTurn(async () => {
    await pause(10)
    done.push('first')
    throw new Error('of the first')
  })
  const second = takeTurn(async () => {
    done.push('second')
    return 2
  })
  await assert.rejects(first, /of the first/)
  assert.equal(await second, 2)
  assert.deepEqual(done, ['first', 'second'])
})
