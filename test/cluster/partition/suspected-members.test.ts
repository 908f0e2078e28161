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

const doubted = (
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

describe('a member that Serf is not sure of', () => {
  test('is as good as dead when it answers neither Serf nor us, four times in a row', () => {
    assert.deepEqual(doubted({ a: 4 }), ['a'])
    assert.deepEqual(doubted({ a: 4, b: 9 }), ['a', 'b'])
    assert.deepEqual(doubted({ a: 3 }), [])
  })

  test('is not doubted while Serf has its answers, or had one since', () => {
    assert.deepEqual(doubted({ a: 9 }, { suspects: ['b'] }), [])
    assert.deepEqual(doubted({ a: 9 }, { suspectedAt: LAST_ANSWER - 1 }), [])
  })

  test('is not doubted anew in a network that loses packets, and stays doubted there', () => {
    assert.deepEqual(doubted({ a: 4, b: 1 }), [])
    assert.deepEqual(doubted({ a: 5, b: 1 }, { before: ['a'] }), ['a'])
    assert.deepEqual(doubted({ b: 1 }, { before: ['a'] }), [], 'it has answered')
  })

  test('is doubted no more when Serf has not said so for half a minute', () => {
    assert.deepEqual(doubted({ a: 30 }, { before: ['a'], now: LAST_ANSWER + 31_000 }), [])
  })

  test('is not doubted when it never answered us: a firewall may let only Serf through', () => {
    assert.deepEqual(doubted({ a: 9 }, { hasAnswered: false }), [])
  })

  test('is not doubted when nobody answers: then it is this node that is cut off', () => {
    assert.deepEqual(doubted({ a: 4, b: 4, c: 4 }), [])
    assert.deepEqual(doubted({ a: 5, b: 4, c: 4 }, { before: ['a'] }), ['a'])
  })
})
