// @test tier=fast needs=none
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  findCostlyStops,
  findLateFounders,
  findMisplacedMembers,
} from '../support/soak/invariants/members.ts'

const lifetime = (member: number, changes = {}) => ({
  ...{ program: 'member', host: `h${member}`, container: 'c', release: 0, build: 0 },
  ...{ member, from: member, to: 100_000, ...changes },
})

describe("the soak test's invariants on members", () => {
  test('find a planned stop beside a member that is dead or stopping', () => {
    const stopped = lifetime(1, { leftAt: 50_000, to: 50_100 })
    assert.deepEqual(findCostlyStops([stopped, lifetime(2), lifetime(3)]), [])
    for (const changes of [{ to: 40_000 }, { leftAt: 49_900 }, { from: 51_000 }])
      assert.match(
        `${findCostlyStops([stopped, lifetime(2), lifetime(3, changes)])}`,
        /member 1 was stopped on h1 at 00:00:50.000, beside 1 others/,
      )
  })

  test('find a second founder', () => {
    assert.deepEqual(findLateFounders([lifetime(2), lifetime(1, { isFounding: true })]), [])
    assert.equal(findLateFounders([lifetime(1), lifetime(2, { isFounding: true })]).length, 1)
  })

  test('want each member once, on a host of its own', () => {
    const find = (...names: string[]) =>
      findMisplacedMembers(
        names.map(([number, host = '']) => ({
          service: 'ring',
          number: Number(number),
          host,
          container: '',
        })),
      ).length
    assert.deepEqual([find('1a', '2b', '3c'), find('1a', '3c')], [0, 0])
    assert.deepEqual([find('1a'), find('1a', '2a', '3c'), find('1a', '1b', '3c')], [1, 1, 1])
  })
})
