import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { KnownMember } from '../../../src/cluster/partition/known-members.ts'
import { assessPartition } from '../../../src/cluster/partition/partition.ts'
import {
  diffPartition,
  reportedMissingIds,
} from '../../../src/cluster/partition/partition-change.ts'
import type { ProbeState } from '../../../src/cluster/rpc/prober.ts'

/** Nobody is missing in a cluster of one. */
const WHOLE = { split: false, isolated: false, seen: 1, known: 1, missing: [] }
const NOW = Date.parse('2030-01-01T00:10:00Z')
const ago = (seconds: number): number => NOW - 1000 * seconds
const iso = (seconds: number): string => new Date(ago(seconds)).toISOString()

const known = (n: number, change: Partial<KnownMember> = {}): KnownMember => ({
  id: `n${n}.${n}`,
  name: `n${n}`,
  role: 'web',
  addr: `10.0.0.${n}`,
  port: 7946,
  tags: {},
  status: 'alive',
  firstSeen: ago(500),
  isWitnessed: true,
  ...change,
})
const failed = (n: number, seconds: number): KnownMember =>
  known(n, { status: 'failed', lostAt: ago(seconds) })

const ANSWERS: ProbeState = {
  channel: 'ok',
  reach: 'reachable',
  answeredAt: NOW,
  hasAnswered: true,
  misses: 0,
}
const silent = (seconds: number, misses = Math.floor(seconds / 2)): ProbeState => ({
  channel: 'unreachable',
  reach: 'unreachable',
  answeredAt: ago(seconds),
  misses,
  hasAnswered: true,
})

const see = (
  members: readonly KnownMember[],
  probes: Readonly<Record<string, ProbeState>> = {},
  lonelySeconds?: number,
) =>
  assessPartition({
    known: new Map(members.map((one) => [one.id, one])),
    probes: {
      of: (id) => probes[id] ?? ANSWERS,
      isolatedSince: () => (lonelySeconds === undefined ? undefined : ago(lonelySeconds)),
    },
    now: NOW,
  })

describe('how much of the cluster a node sees', () => {
  test('is all of it while nobody is missing', () => {
    assert.deepEqual(see([]).partition, WHOLE)
    const { partition, recheckMs } = see([known(2), known(3)])
    assert.deepEqual(partition, { ...WHOLE, seen: 3, known: 3 })
    assert.equal(recheckMs, undefined)
  })

  test('is less when some have failed, with the last sign of each', () => {
    const members = [known(2), known(3), failed(4, 40), failed(5, 60)]
    const { partition } = see(members, { 'n4.4': silent(47), 'n5.5': silent(3) })
    const who = { role: 'web', state: 'cut or dead' }
    assert.deepEqual(partition, {
      split: true,
      isolated: false,
      seen: 3,
      known: 5,
      missing: [
        { id: 'n5.5', name: 'n5', ...who, since: iso(60) },
        { id: 'n4.4', name: 'n4', ...who, since: iso(47) },
      ],
    })
  })

  test('says of one that answers on its channel that only gossip is lost', () => {
    const { partition } = see([known(2), failed(3, 40)])
    assert.deepEqual(
      partition.missing.map(({ id, state }) => [id, state]),
      [['n3.3', 'no gossip']],
    )
  })

  test('misses one of which others still hear, after 10 s without any answer', () => {
    const stateAfter = (seconds: number, misses?: number) =>
      see([known(2), known(3)], { 'n3.3': silent(seconds, misses) })
    assert.equal(stateAfter(8).partition.split, false)
    assert.ok((stateAfter(8).recheckMs ?? 60_000) <= 1_000)
    assert.equal(stateAfter(10).partition.missing[0]?.state, 'not reached')
    // An agent that was stopped itself for a while has asked once only.
    assert.equal(stateAfter(60, 1).partition.split, false)
  })

  test('leaves out whom it did not see going, and who is away for a day', () => {
    const before = known(3, { status: 'forgotten', lostAt: ago(40), isWitnessed: false })
    const day = known(4, { status: 'forgotten', lostAt: ago(25 * 3600) })
    assert.deepEqual(see([known(2), before, day]).partition, { ...WHOLE, seen: 2, known: 2 })
  })

  test('is said to be isolation after 10 s in which most answered nothing', () => {
    const members = [known(2), known(3), known(4)]
    const probes = { 'n2.2': silent(9), 'n3.3': silent(9), 'n4.4': silent(9) }
    assert.equal(see(members, probes, 9).partition.isolated, false)
    const { partition } = see(members, probes, 10)
    assert.deepEqual(
      [partition.isolated, partition.seen, partition.known, partition.missing.length],
      [true, 1, 4, 3],
    )
  })

  test('is never isolation with two nodes: either may be dead', () => {
    const { partition } = see([failed(2, 40)], { 'n2.2': silent(47) }, 47)
    assert.deepEqual([partition.isolated, partition.missing[0]?.state], [false, 'cut or dead'])
  })

  test('names a hundred at most', () => {
    const members = Array.from({ length: 150 }, (_, at) => failed(at + 2, 100))
    const { partition } = see(members)
    assert.deepEqual([partition.missing.length, partition.known, partition.seen], [100, 151, 1])
  })
})

describe('news of a split', () => {
  const ids = (...some: string[]) => some.map((id) => ({ id }))
  const missing = (...some: string[]) =>
    some.map((id) => ({ id, state: 'cut or dead' as const, since: iso(20) }))
  const newsOf = (
    told: string[],
    missing: Parameters<typeof diffPartition>[1]['missing'],
    isolated: { told?: boolean; now?: boolean } = {},
  ) => {
    const before = { ids: new Set(told), isolated: isolated.told ?? false }
    return diffPartition(before, { missing, isolated: isolated.now ?? false }, NOW)
  }

  test('are those newly missing, then nothing until nobody is', () => {
    assert.equal(newsOf([], []), undefined)
    assert.deepEqual(newsOf([], missing('a')), { type: 'split', ids: ['a'] })
    assert.deepEqual(newsOf(['a'], missing('a', 'b')), { type: 'split', ids: ['b'] })
    assert.equal(newsOf(['a', 'b'], missing('b')), undefined)
    assert.deepEqual(newsOf(['a', 'b'], []), { type: 'healed', ids: ['a', 'b'] })
  })

  test('are all that are missing once more when the node finds itself cut off', () => {
    const both = missing('a', 'b')
    const split = { type: 'split', ids: ['a', 'b'] }
    assert.deepEqual(newsOf([], both, { now: true }), split)
    assert.deepEqual(newsOf(['a', 'b'], both, { now: true }), split)
    assert.equal(newsOf(['a', 'b'], both, { told: true, now: true }), undefined)
    assert.equal(newsOf(['a', 'b'], both, { told: true }), undefined)
    const healed = { type: 'healed', ids: ['a', 'b'] }
    assert.deepEqual(newsOf(['a', 'b'], [], { told: true }), healed)
  })

  test('are not of who answers while Serf has just said that it has failed', () => {
    const doubted = (seconds: number) => [
      { id: 'a', state: 'no gossip' as const, since: iso(seconds) },
    ]
    assert.equal(newsOf([], doubted(3)), undefined)
    assert.deepEqual(newsOf([], doubted(10)), { type: 'split', ids: ['a'] })
    assert.equal(newsOf(['b'], doubted(3)), undefined)
  })

  test('go on from what a former agent told', () => {
    const records = [
      { type: 'split', members: ids('a') },
      { type: 'healed', members: ids('a') },
      { type: 'user' },
      { type: 'split', members: ids('b') },
      { type: 'split', members: ids('c') },
    ]
    assert.deepEqual([...reportedMissingIds(records)], ['b', 'c'])
  })
})
