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

/** Looks one after the other, with the time of each. */
const looks = (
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

const inShort = (known: readonly KnownMember[]) =>
  known.map(({ id, status, lostAt }) => [id, status, lostAt])

describe('the members that a node knows of', () => {
  test('are all others, and those that failed since when they did', () => {
    const known = looks([
      [10, [member(1), member(2), member(3)]],
      [20, [member(1), member(2), member(3, 'failed')]],
      [30, [member(1), member(2, 'leaving'), member(3, 'failed')]],
    ])
    assert.deepEqual(inShort(known), [
      ['n2.2', 'alive', undefined],
      ['n3.3', 'failed', 20],
    ])
  })

  test('are not those that left, and again those that come back', () => {
    const left = looks([
      [10, [member(2), member(3)]],
      [20, [member(2, 'left'), member(3, 'failed')]],
      [30, [member(2, 'left'), member(3)]],
    ])
    assert.deepEqual(inShort(left), [['n3.3', 'alive', undefined]])
  })

  test('stay when Serf forgets them, for as long as it may take', () => {
    const rows = [
      [10, [member(2), member(3)]],
      [20, [member(2), member(3, 'failed')]],
      [30, [member(2)]],
    ] as const
    assert.deepEqual(inShort(looks([...rows, [20 + 20 * DAY_MS, [member(2)]]])), [
      ['n2.2', 'alive', undefined],
      ['n3.3', 'forgotten', 20],
    ])
    assert.equal(looks([...rows, [21 + 30 * DAY_MS, [member(2)]]]).length, 1)
  })

  test('are not those that the own engine has seen die', () => {
    const known = looks(
      [
        [10, [member(2), member(3)]],
        [20, [member(2), member(3, 'failed')]],
        [30, [member(2)]],
      ],
      { isDead: ({ addr }) => addr === '10.0.0.3' },
    )
    assert.deepEqual(inShort(known), [['n2.2', 'alive', undefined]])
  })

  test('are not those whose place another one has taken', () => {
    const again = member(3, 'alive', { id: 'n3.later', addr: '10.0.0.9' })
    const sameName = looks([
      [10_000, [member(3)]],
      [20_000, [member(3, 'failed'), again]],
    ])
    assert.deepEqual(inShort(sameName), [['n3.later', 'alive', undefined]])
    const samePlace = looks([
      [10_000, [member(3)]],
      [20_000, [member(3, 'failed'), member(4, 'alive', { addr: '10.0.0.3' })]],
    ])
    assert.deepEqual(inShort(samePlace), [['n4.4', 'alive', undefined]])
  })

  test('are not what the node itself was before', () => {
    const before = member(1, 'alive', { id: 'n1.before', addr: '10.0.0.9' })
    const known = looks([
      [10, [member(1), before]],
      [7_000, [member(1), { ...before, status: 'failed' }]],
    ])
    assert.deepEqual(known, [])
  })

  test('are two of one name that were there together', () => {
    const twin = member(3, 'alive', { id: 'n3.twin', addr: '10.0.0.9' })
    const known = looks([
      [10_000, [member(3), twin]],
      [60_000, [member(3, 'failed'), twin]],
    ])
    assert.deepEqual(inShort(known), [
      ['n3.3', 'failed', 60_000],
      ['n3.twin', 'alive', undefined],
    ])
  })

  test('are no refused ones, and at most 128 that are lost, the last ones', () => {
    assert.deepEqual(looks([[10, [member(2, 'alive', { refused: 'role' })]]]), [])
    const many = Array.from({ length: 160 }, (_, at) => member(at + 10))
    const rows = many.map((_, at): [number, Member[]] => [
      at,
      many.map((one, other) => (other < at ? { ...one, status: 'failed' as const } : one)),
    ])
    const lost = looks([...rows, [160, []]]).filter(({ status }) => status !== 'alive')
    assert.equal(lost.length, 128)
    assert.ok(lost.some(({ id }) => id === 'n169.169') && !lost.some(({ id }) => id === 'n10.10'))
  })
})

describe('remembered members', () => {
  const [two, three] = looks([
    [10, [member(2), member(3)]],
    [20, [member(2), member(3, 'failed')]],
  ])
  const remembered = [two, three].flatMap((one) => one ?? [])

  test('are of the past, also when the clock was set back meanwhile', () => {
    for (const isAgentRestart of [true, false]) {
      const known = restoreKnownMembers(remembered, { isAgentRestart, now: 5 })
      for (const { firstSeen, lostAt = 0 } of known.values()) {
        assert.equal(Math.max(firstSeen, lostAt), 5)
      }
    }
  })

  test('are to a restarted agent what they were', () => {
    const first = restoreKnownMembers(remembered, { isAgentRestart: true, now: 50 })
    const known = looks([[60, [member(2), member(3, 'failed')]]], { first })
    assert.deepEqual(inShort(known), [
      ['n2.2', 'alive', undefined],
      ['n3.3', 'failed', 20],
    ])
    assert.ok(known.every(({ isWitnessed }) => isWitnessed))
  })

  test('are to a restarted node places to look at, until it sees them itself', () => {
    const first = restoreKnownMembers(remembered, { isAgentRestart: false, now: 50 })
    const alone = looks([[60, []]], { first })
    assert.deepEqual(inShort(alone), [
      ['n2.2', 'forgotten', 50],
      ['n3.3', 'forgotten', 20],
    ])
    assert.ok(alone.every(({ isWitnessed }) => !isWitnessed))
    const met = looks([[60, [member(2)]]], { first })
    assert.deepEqual(
      met.map(({ id, isWitnessed }) => [id, isWitnessed]),
      [
        ['n2.2', true],
        ['n3.3', false],
      ],
    )
  })

  test('that failed before the first look and are unknown were not seen going', () => {
    const [one] = looks([[60, [member(4, 'failed')]]])
    assert.equal(one?.isWitnessed, false)
  })
})
