import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { KnownMember } from '../../../src/cluster/partition/known-members.ts'
import { findSuspectedMembers } from '../../../src/cluster/partition/suspected-members.ts'
import type { ProbeState } from '../../../src/cluster/rpc/prober.ts'

const LAST_ANSWER = 1_000

const known = new Map(
  ['a', 'b', 'c'].map((id): [string, KnownMember] => [
    id,
    {
      id,
      name: id,
      role: 'web',
      addr: '10.0.0.1',
      port: 7946,
      tags: {},
      status: 'alive',
      firstSeen: 0,
      isWitnessed: true,
    },
  ]),
)

const suspected = (
  misses: Record<string, number>,
  {
    suspects = ['a', 'b', 'c'],
    before = [] as string[],
    suspectedAt = LAST_ANSWER + 1,
    now = LAST_ANSWER + 9_000,
    hasAnswered = true,
  } = {},
) => [
  ...findSuspectedMembers({
    known,
    probes: {
      of: (id): ProbeState => {
        const state = { channel: 'ok', reach: 'reachable', answeredAt: LAST_ANSWER } as const
        return { ...state, hasAnswered, misses: misses[id] ?? 0 }
      },
    },
    suspectedAt: new Map(suspects.map((id) => [id, suspectedAt])),
    before: new Set(before),
    now,
  }),
]

describe('a member that Serf has not yet declared failed', () => {
  test('is suspected after four misses in a row if it does not answer Serf either', () => {
    assert.deepEqual(suspected({ a: 4 }), ['a'])
    assert.deepEqual(suspected({ a: 4, b: 9 }), ['a', 'b'])
    assert.deepEqual(suspected({ a: 3 }), [])
  })

  test('is not suspected if it answers Serf, or has answered since Serf suspected it', () => {
    assert.deepEqual(suspected({ a: 9 }, { suspects: ['b'] }), [])
    assert.deepEqual(suspected({ a: 9 }, { suspectedAt: LAST_ANSWER - 1 }), [])
  })

  test('does not become suspected on a lossy network, but stays suspected there', () => {
    assert.deepEqual(suspected({ a: 4, b: 1 }), [])
    assert.deepEqual(suspected({ a: 5, b: 1 }, { before: ['a'] }), ['a'])
    assert.deepEqual(suspected({ b: 1 }, { before: ['a'] }), [], 'it has answered')
  })

  test('is no longer suspected if Serf has not repeated its suspicion for 30 s', () => {
    assert.deepEqual(suspected({ a: 30 }, { before: ['a'], now: LAST_ANSWER + 31_000 }), [])
  })

  test('is not suspected if it has never answered, since a firewall may allow only gossip', () => {
    assert.deepEqual(suspected({ a: 9 }, { hasAnswered: false }), [])
  })

  test('is not suspected if no member answers, since this node is then the isolated one', () => {
    assert.deepEqual(suspected({ a: 4, b: 4, c: 4 }), [])
    assert.deepEqual(suspected({ a: 5, b: 4, c: 4 }, { before: ['a'] }), ['a'])
  })
})
