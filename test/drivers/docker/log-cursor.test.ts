import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLogCursor } from '../../../src/drivers/docker/log-cursor.ts'

test('a reopened log shows each line once, also if lines share a time or streams are out of order', () => {
  const cursor = createLogCursor()
  const read = (...lines: string[]) => {
    const isNew = cursor.resume()
    return lines.filter(([stream = '', time = '']) => isNew({ stream, time }))
  }
  assert.deepEqual(read('e1', 'o3', 'o3'), ['e1', 'o3', 'o3'])
  assert.deepEqual(read('e1', 'o3', 'o3', 'e2', 'o4'), ['e2', 'o4'])
  assert.equal(cursor.position(), '2')
  assert.deepEqual(read('o6', 'o5'), ['o6', 'o5'])
  assert.deepEqual(read('o5', 'o6'), [])
})
