import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isOldest } from '../../../src/cluster/keys/key-manager.ts'

const member = (id: string, timestamp?: string) => ({
  id,
  tags: { ...(timestamp !== undefined && { timestamp }) },
})
const allReachable = (): boolean => true

describe('the oldest member', () => {
  test('is the one that has run longest, with ties going to the first name', () => {
    const members = [member('b', '9'), member('c', '10'), member('a', '10')]
    assert.equal(isOldest('b', members, allReachable), true)
    assert.equal(isOldest('a', members, allReachable), false)
    assert.equal(isOldest('a', members.slice(1), allReachable), true)
    assert.equal(isOldest('a', [], allReachable), false)
  })

  test('is never one whose peer channel does not answer, like a plain Serf agent or a hung node', () => {
    const members = [member('desk', '1'), member('hung', '2'), member('a', '3'), member('b', '4')]
    const isReachable = (id: string) => id === 'b'
    assert.equal(isOldest('a', members, isReachable), true)
    assert.equal(
      isOldest('b', members, (id) => id === 'a'),
      false,
    )
  })

  test('is never one with an invalid timestamp', () => {
    for (const timestamp of ['', '-5', '0', '1e3', ' 1', 'NaN', undefined]) {
      const members = [member('x', timestamp), member('a', '3')]
      assert.equal(isOldest('a', members, allReachable), true, timestamp)
    }
  })
})
