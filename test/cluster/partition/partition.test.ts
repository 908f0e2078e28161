import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { KnownMember } from '../../../src/cluster/partition/known-members.ts'
import { assessPartition } from '../../../src/cluster/partition/partition.ts'
import {
  diffPartition,
  reportedMissingIds,
} from '../../../src/cluster/partition/partition-reporter.ts'
import type { ProbeState } from '../../../src/cluster/rpc/prober.ts'

/** A cluster of one, with no member missing. */
const NO_PARTITION = { split: false, isolated: false, seen: 1, known: 1, missing: [] }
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

const assess = (
  members: readonly KnownMember[],
  probes: Readonly<Record<string, ProbeState>> = {},
  isolatedSeconds?: number,
) =>
  assessPartition({
    known: new Map(members.map((member) => [member.id, member])),
    probes: {
      of: (id) => probes[id] ?? ANSWERS,
      isolatedSince: () => (isolatedSeconds === undefined ? undefined : ago(isolatedSeconds)),
    },
    now: NOW,
  })

describe('assessPartition', () => {
  test('sees all members while none is missing', () => {
    assert.deepEqual(assess([]).partition, NO_PARTITION)
    const { partition, recheckMs } = assess([known(2), known(3)])
    assert.deepEqual(partition, { ...NO_PARTITION, seen: 3, known: 3 })
    assert.equal(recheckMs, undefined)
  })

  test('lists failed members with the time of their last sign of life', () => {
    const members = [known(2), known(3), failed(4, 40), failed(5, 60)]
    const { partition } = assess(members, { 'n4.4': silent(47), 'n5.5': silent(3) })
    const common = { role: 'web', state: 'cut or dead' }
    assert.deepEqual(partition, {
      split: true,
      isolated: false,
      seen: 3,
      known: 5,
      missing: [
        { id: 'n5.5', name: 'n5', ...common, since: iso(60) },
        { id: 'n4.4', name: 'n4', ...common, since: iso(47) },
      ],
    })
  })

  test('reports `no gossip` for a failed member that answers on its peer channel', () => {
    const { partition } = assess([known(2), failed(3, 40)])
    assert.deepEqual(
      partition.missing.map(({ id, state }) => [id, state]),
      [['n3.3', 'no gossip']],
    )
  })

  test('reports a member that Serf lists as alive after 10 s without an answer', () => {
    const stateAfter = (seconds: number, misses?: number) =>
      assess([known(2), known(3)], { 'n3.3': silent(seconds, misses) })
    assert.equal(stateAfter(8).partition.split, false)
    assert.ok((stateAfter(8).recheckMs ?? 60_000) <= 1_000)
    assert.equal(stateAfter(10).partition.missing[0]?.state, 'not reached')
    // An agent that was itself paused for a while has probed only once.
    assert.equal(stateAfter(60, 1).partition.split, false)
  })

  test('ignores members that it did not see disappear, and those lost for a day', () => {
    const before = known(3, { status: 'forgotten', lostAt: ago(40), isWitnessed: false })
    const day = known(4, { status: 'forgotten', lostAt: ago(25 * 3600) })
    assert.deepEqual(assess([known(2), before, day]).partition, {
      ...NO_PARTITION,
      seen: 2,
      known: 2,
    })
  })

  test('reports isolation after 10 s in which most members did not answer', () => {
    const members = [known(2), known(3), known(4)]
    const probes = { 'n2.2': silent(9), 'n3.3': silent(9), 'n4.4': silent(9) }
    assert.equal(assess(members, probes, 9).partition.isolated, false)
    const { partition } = assess(members, probes, 10)
    assert.deepEqual(
      [partition.isolated, partition.seen, partition.known, partition.missing.length],
      [true, 1, 4, 3],
    )
  })

  test('never reports isolation with two nodes, since either may be the dead one', () => {
    const { partition } = assess([failed(2, 40)], { 'n2.2': silent(47) }, 47)
    assert.deepEqual([partition.isolated, partition.missing[0]?.state], [false, 'cut or dead'])
  })

  test('lists at most a hundred missing members', () => {
    const members = Array.from({ length: 150 }, (_, index) => failed(index + 2, 100))
    const { partition } = assess(members)
    assert.deepEqual([partition.missing.length, partition.known, partition.seen], [100, 151, 1])
  })
})

describe('diffPartition', () => {
  const ids = (...names: string[]) => names.map((id) => ({ id }))
  const missing = (...names: string[]) =>
    names.map((id) => ({ id, state: 'cut or dead' as const, since: iso(20) }))
  const diff = (
    reported: string[],
    missing: Parameters<typeof diffPartition>[1]['missing'],
    isolated: { reported?: boolean; now?: boolean } = {},
  ) => {
    const before = { ids: new Set(reported), isolated: isolated.reported ?? false }
    return diffPartition(before, { missing, isolated: isolated.now ?? false }, NOW)
  }

  test('reports newly missing members, and then nothing until all are back', () => {
    assert.equal(diff([], []), undefined)
    assert.deepEqual(diff([], missing('a')), { type: 'split', ids: ['a'] })
    assert.deepEqual(diff(['a'], missing('a', 'b')), { type: 'split', ids: ['b'] })
    assert.equal(diff(['a', 'b'], missing('b')), undefined)
    assert.deepEqual(diff(['a', 'b'], []), { type: 'healed', ids: ['a', 'b'] })
  })

  test('reports all missing members again when this node becomes isolated', () => {
    const both = missing('a', 'b')
    const split = { type: 'split', ids: ['a', 'b'] }
    assert.deepEqual(diff([], both, { now: true }), split)
    assert.deepEqual(diff(['a', 'b'], both, { now: true }), split)
    assert.equal(diff(['a', 'b'], both, { reported: true, now: true }), undefined)
    assert.equal(diff(['a', 'b'], both, { reported: true }), undefined)
    const healed = { type: 'healed', ids: ['a', 'b'] }
    assert.deepEqual(diff(['a', 'b'], [], { reported: true }), healed)
  })

  test('delays the report of a member that answers although Serf has just declared it failed', () => {
    const noGossip = (seconds: number) => [
      { id: 'a', state: 'no gossip' as const, since: iso(seconds) },
    ]
    assert.equal(diff([], noGossip(3)), undefined)
    assert.deepEqual(diff([], noGossip(10)), { type: 'split', ids: ['a'] })
    assert.equal(diff(['b'], noGossip(3)), undefined)
  })

  test('continues from the events of the previous agent', () => {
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
