import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { forEachConcurrently } from '../../src/lib/async.ts'

test('forEachConcurrently works on each item once, and on as many at a time as its limit', async () => {
  const done: number[] = []
  let [running, most] = [0, 0]
  await forEachConcurrently([1, 2, 3, 4, 5], 2, async (item) => {
    most = Math.max(most, ++running)
    await setImmediate()
    running--
    done.push(item)
  })
  assert.deepEqual([done, most], [[1, 2, 3, 4, 5], 2])
})

test('forEachConcurrently rejects with the failure of an item', () =>
  assert.rejects(
    forEachConcurrently([1], 2, () => Promise.reject(new Error('no answer'))),
    /no answer/,
  ))
