import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import {
  findNewerLeader,
  listLeaders,
  nextLeaderEpoch,
} from '../../../src/cluster/catalog/leader.ts'

type TestMember = { name: string; lead?: string; role?: string; isHidden?: boolean }

/** A snapshot of members that started in this order. */
const snapshotWith = (...members: TestMember[]) => {
  const catalog = createCatalog({ self: 'a' })
  catalog.apply(
    members.map(({ name, lead, role = 'redis', isHidden }, index) => ({
      name,
      addr: `10.0.0.${index + 1}`,
      port: 7946,
      status: 'alive' as const,
      tags: {
        name,
        role,
        timestamp: `${100 + index}`,
        ...(isHidden ? {} : { service: `10.0.0.${index + 1}` }),
        ...(lead !== undefined && { lead }),
      },
    })),
  )
  return catalog.snapshot()
}
const findLeader = (...members: TestMember[]) => {
  const [first] = listLeaders(snapshotWith(...members))
  return first && [first.service.name, first.epoch]
}

describe('the leader of a role', () => {
  test('is the oldest member while there is no claim', () => {
    assert.deepEqual(findLeader({ name: 'a' }, { name: 'b' }), ['a', undefined])
  })

  test('is the member with the newest claim, and ties are broken alike on every node', () => {
    assert.deepEqual(findLeader({ name: 'a', lead: '5' }, { name: 'b', lead: '7' }), ['b', 7])
    assert.deepEqual(findLeader({ name: 'b', lead: '7' }, { name: 'a', lead: '7' }), ['b', 7])
  })

  test('is never a member without a service or with an invalid claim', () => {
    assert.deepEqual(findLeader({ name: 'a' }, { name: 'b', lead: '7', isHidden: true })?.[0], 'a')
    for (const lead of ['', '-1', '1e9', '9'.repeat(16), 'x']) {
      assert.deepEqual(findLeader({ name: 'a' }, { name: 'b', lead })?.[0], 'a', lead)
    }
  })

  test('is superseded only by a newer claim to the same role', () => {
    const { members } = snapshotWith(
      { name: 'a', lead: '5' },
      { name: 'b', lead: '7' },
      { name: 'c', lead: '9', role: 'web' },
    )
    const newer = findNewerLeader({ id: 'a', role: 'redis', epoch: 5 }, members)
    assert.deepEqual([newer?.member.name, newer?.epoch], ['b', 7])
    assert.equal(findNewerLeader({ id: 'b', role: 'redis', epoch: 7 }, members), undefined)
  })

  test('gets a leader epoch above all earlier ones, even if its clock is behind', () => {
    const { members } = snapshotWith({ name: 'a', lead: '5000' })
    assert.equal(nextLeaderEpoch(members, 1_000), 5001)
    assert.equal(nextLeaderEpoch(members, 9_000_000), 9000)
  })
})
