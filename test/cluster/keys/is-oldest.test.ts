import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isOldest } from '../../../src/cluster/keys/is-oldest.ts'

const member = (id: string, timestamp?: string) => ({
  id,
  tags: { ...(timestamp !== undefined && { timestamp }) },
})
const everybody = (): boolean => true

describe('the oldest member', () => {
  test('is the one that runs longest, and of two the one whose name is first', () => {
    const members = [member('b', '9'), member('c', '10'), member('a', '10')]
    assert.equal(isOldest('b', members, everybody), true)
    assert.equal(isOldest('a', members, everybody), false)
    assert.equal(isOldest('a', members.slice(1), everybody), true)
    assert.equal(isOldest('a', [], everybody), false)
  })

  test('is none whose channel does not answer, as a plain Serf agent or a node that hangs', () => {
    const members = [member('desk', '1'), member('hung', '2'), member('a', '3'), member('b', '4')]
    const isReachable = (id: string) => id === 'b'
    assert.equal(isOldest('a', members, isReachable), true)
    assert.equal(
      isOldest('b', members, (id) => id === 'a'),
      false,
    )
  })

  test('is none with a start that is no time', () => {
    for (const timestamp of ['', '-5', '0', '1e3', ' 1', 'NaN', undefined]) {
      const members = [member('x', timestamp), member('a', '3')]
      assert.equal(isOldest('a', members, everybody), true, timestamp)
    }
  })
})
