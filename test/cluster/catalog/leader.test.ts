import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import {
  findNewerLeader,
  listLeaders,
  nextLeaderEpoch,
} from '../../../src/cluster/catalog/leader.ts'

type Given = { name: string; lead?: string; role?: string; isHidden?: boolean }

/** Members that started one after the other. */
const clusterOf = (...members: Given[]) => {
  const catalog = createCatalog({ self: 'a' })
  catalog.apply(
    members.map(({ name, lead, role = 'redis', isHidden }, at) => ({
      name,
      addr: `10.0.0.${at + 1}`,
      port: 7946,
      status: 'alive' as const,
      tags: {
        name,
        role,
        timestamp: `${100 + at}`,
        ...(isHidden ? {} : { service: `10.0.0.${at + 1}` }),
        ...(lead !== undefined && { lead }),
      },
    })),
  )
  return catalog.snapshot()
}
const leaderOf = (...members: Given[]) => {
  const [first] = listLeaders(clusterOf(...members))
  return first && [first.service.name, first.epoch]
}

describe('the leader of a role', () => {
  test('is its oldest member, as long as nobody claims to lead', () => {
    assert.deepEqual(leaderOf({ name: 'a' }, { name: 'b' }), ['a', undefined])
  })

  test('is the one with the newest claim, and of two equal ones all come to the same', () => {
    assert.deepEqual(leaderOf({ name: 'a', lead: '5' }, { name: 'b', lead: '7' }), ['b', 7])
    assert.deepEqual(leaderOf({ name: 'b', lead: '7' }, { name: 'a', lead: '7' }), ['b', 7])
  })

  test('is never one without a service, or with a claim that is no number', () => {
    assert.deepEqual(leaderOf({ name: 'a' }, { name: 'b', lead: '7', isHidden: true })?.[0], 'a')
    for (const lead of ['', '-1', '1e9', '9'.repeat(16), 'x']) {
      assert.deepEqual(leaderOf({ name: 'a' }, { name: 'b', lead })?.[0], 'a', lead)
    }
  })

  test('gives way to a newer claim of its own role only', () => {
    const { members } = clusterOf(
      { name: 'a', lead: '5' },
      { name: 'b', lead: '7' },
      { name: 'c', lead: '9', role: 'web' },
    )
    const newer = findNewerLeader({ id: 'a', role: 'redis', epoch: 5 }, members)
    assert.deepEqual([newer?.member.name, newer?.epoch], ['b', 7])
    assert.equal(findNewerLeader({ id: 'b', role: 'redis', epoch: 7 }, members), undefined)
  })

  test('has an epoch above all before it, also where a clock is behind', () => {
    const { members } = clusterOf({ name: 'a', lead: '5000' })
    assert.equal(nextLeaderEpoch(members, 1_000), 5001)
    assert.equal(nextLeaderEpoch(members, 9_000_000), 9000)
  })
})
