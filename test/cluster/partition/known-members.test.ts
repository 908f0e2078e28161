import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Member, MemberStatus } from '../../../src/cluster/catalog/member.ts'
import {
  type KnownMember,
  type KnownMembers,
  restoreKnownMembers,
  updateKnownMembers,
} from '../../../src/cluster/partition/known-members.ts'

const NONE: KnownMembers = new Map()
const DAY_MS = 24 * 3_600_000

const member = (n: number, status: MemberStatus = 'alive', more: Partial<Member> = {}): Member => ({
  id: `n${n}.${n}`,
  name: `n${n}`,
  role: 'web',
  addr: `10.0.0.${n}`,
  port: 7946,
  status,
  tags: { timestamp: `${n}` },
  ...more,
})

/** Applies member lists in order, each at its time, and returns the known members. */
const applyLists = (
  rows: readonly (readonly [now: number, members: readonly Member[]])[],
  {
    first = NONE,
    isDead = (_: Pick<Member, 'addr'>) => false,
  }: { first?: KnownMembers; isDead?: (member: Pick<Member, 'addr'>) => boolean } = {},
): KnownMember[] => {
  let known = first
  for (const [now, members] of rows) {
    known = updateKnownMembers(known, members, { self: 'n1.1', startedAt: 0, now, isDead })
  }
  return [...known.values()]
}

const summarize = (known: readonly KnownMember[]) =>
  known.map(({ id, status, lostAt }) => [id, status, lostAt])

describe('the known members', () => {
  test('include all others, and record when one failed', () => {
    const known = applyLists([
      [10, [member(1), member(2), member(3)]],
      [20, [member(1), member(2), member(3, 'failed')]],
      [30, [member(1), member(2, 'leaving'), member(3, 'failed')]],
    ])
    assert.deepEqual(summarize(known), [
      ['n2.2', 'alive', undefined],
      ['n3.3', 'failed', 20],
    ])
  })

  test('drop members that have left, and recover those that come back', () => {
    const left = applyLists([
      [10, [member(2), member(3)]],
      [20, [member(2, 'left'), member(3, 'failed')]],
      [30, [member(2, 'left'), member(3)]],
    ])
    assert.deepEqual(summarize(left), [['n3.3', 'alive', undefined]])
  })

  test('outlast the list of Serf, for up to 30 days', () => {
    const rows = [
      [10, [member(2), member(3)]],
      [20, [member(2), member(3, 'failed')]],
      [30, [member(2)]],
    ] as const
    assert.deepEqual(summarize(applyLists([...rows, [20 + 20 * DAY_MS, [member(2)]]])), [
      ['n2.2', 'alive', undefined],
      ['n3.3', 'forgotten', 20],
    ])
    assert.equal(applyLists([...rows, [21 + 30 * DAY_MS, [member(2)]]]).length, 1)
  })

  test('drop members that the local engine saw die', () => {
    const known = applyLists(
      [
        [10, [member(2), member(3)]],
        [20, [member(2), member(3, 'failed')]],
        [30, [member(2)]],
      ],
      { isDead: ({ addr }) => addr === '10.0.0.3' },
    )
    assert.deepEqual(summarize(known), [['n2.2', 'alive', undefined]])
  })

  test('drop members whose name or address another has taken', () => {
    const successor = member(3, 'alive', { id: 'n3.later', addr: '10.0.0.9' })
    const sameName = applyLists([
      [10_000, [member(3)]],
      [20_000, [member(3, 'failed'), successor]],
    ])
    assert.deepEqual(summarize(sameName), [['n3.later', 'alive', undefined]])
    const sameAddress = applyLists([
      [10_000, [member(3)]],
      [20_000, [member(3, 'failed'), member(4, 'alive', { addr: '10.0.0.3' })]],
    ])
    assert.deepEqual(summarize(sameAddress), [['n4.4', 'alive', undefined]])
  })

  test('drop the earlier members of this node itself', () => {
    const before = member(1, 'alive', { id: 'n1.before', addr: '10.0.0.9' })
    const known = applyLists([
      [10, [member(1), before]],
      [7_000, [member(1), { ...before, status: 'failed' }]],
    ])
    assert.deepEqual(known, [])
  })

  test('keep two members of one name that were alive together', () => {
    const twin = member(3, 'alive', { id: 'n3.twin', addr: '10.0.0.9' })
    const known = applyLists([
      [10_000, [member(3), twin]],
      [60_000, [member(3, 'failed'), twin]],
    ])
    assert.deepEqual(summarize(known), [
      ['n3.3', 'failed', 60_000],
      ['n3.twin', 'alive', undefined],
    ])
  })

  test('exclude refused members, and keep only the 128 most recently lost', () => {
    assert.deepEqual(applyLists([[10, [member(2, 'alive', { refused: 'role' })]]]), [])
    const many = Array.from({ length: 160 }, (_, index) => member(index + 10))
    const rows = many.map((_, index): [number, Member[]] => [
      index,
      many.map((entry, other) => (other < index ? { ...entry, status: 'failed' as const } : entry)),
    ])
    const lost = applyLists([...rows, [160, []]]).filter(({ status }) => status !== 'alive')
    assert.equal(lost.length, 128)
    assert.ok(lost.some(({ id }) => id === 'n169.169') && !lost.some(({ id }) => id === 'n10.10'))
  })
})

describe('restored members', () => {
  const [two, three] = applyLists([
    [10, [member(2), member(3)]],
    [20, [member(2), member(3, 'failed')]],
  ])
  const remembered = [two, three].flatMap((entry) => entry ?? [])

  test('have no times in the future, even if the clock was set back', () => {
    for (const isAgentRestart of [true, false]) {
      const known = restoreKnownMembers(remembered, { isAgentRestart, now: 5 })
      for (const { firstSeen, lostAt = 0 } of known.values()) {
        assert.equal(Math.max(firstSeen, lostAt), 5)
      }
    }
  })

  test('keep their state after an agent restart', () => {
    const first = restoreKnownMembers(remembered, { isAgentRestart: true, now: 50 })
    const known = applyLists([[60, [member(2), member(3, 'failed')]]], { first })
    assert.deepEqual(summarize(known), [
      ['n2.2', 'alive', undefined],
      ['n3.3', 'failed', 20],
    ])
    assert.ok(known.every(({ isWitnessed }) => isWitnessed))
  })

  test('are only addresses to try after a node restart, until they are seen', () => {
    const first = restoreKnownMembers(remembered, { isAgentRestart: false, now: 50 })
    const alone = applyLists([[60, []]], { first })
    assert.deepEqual(summarize(alone), [
      ['n2.2', 'forgotten', 50],
      ['n3.3', 'forgotten', 20],
    ])
    assert.ok(alone.every(({ isWitnessed }) => !isWitnessed))
    const met = applyLists([[60, [member(2)]]], { first })
    assert.deepEqual(
      met.map(({ id, isWitnessed }) => [id, isWitnessed]),
      [
        ['n2.2', true],
        ['n3.3', false],
      ],
    )
  })

  test('do not count a member that had already failed as seen to disappear', () => {
    const [entry] = applyLists([[60, [member(4, 'failed')]]])
    assert.equal(entry?.isWitnessed, false)
  })
})
