import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MemberStatus } from '../../../src/cluster/catalog/member.ts'
import { createFlapFilter } from '../../../src/cluster/partition/flap-filter.ts'
import type { ProbeState } from '../../../src/cluster/rpc/prober.ts'

const member = (status: MemberStatus) => ({
  name: 'home.aaaaaa',
  addr: '10.0.0.9',
  port: 7946,
  tags: {},
  status,
})

/** A member that joins and fails in turns; gives how it is shown. */
const showing = () => {
  const probe: ProbeState = {
    channel: 'unreachable',
    reach: 'unreachable',
    answeredAt: 0,
    hasAnswered: false,
    misses: 5,
  }
  const world = { now: 0, shown: 'alive' as MemberStatus, probe }
  const hold = createFlapFilter({
    hasFailed: () => world.shown === 'failed',
    probes: { of: () => world.probe },
    now: () => world.now,
  })
  const see = (status: MemberStatus): MemberStatus => {
    world.shown = hold(member(status)).status
    return world.shown
  }
  return { world, see }
}

test('a member that nobody here can reach comes once, fails once, and stays so', () => {
  const { world, see } = showing()
  const seen = (['alive', 'failed', 'alive', 'alive', 'failed', 'alive'] as const).map((status) => {
    world.now += 15_000
    return see(status)
  })
  assert.deepEqual(seen, ['alive', 'failed', 'failed', 'failed', 'failed', 'failed'])
  world.probe = { ...world.probe, hasAnswered: true }
  assert.equal(see('alive'), 'alive')
})

test('one that serf goes on reaching is there again after two minutes, whatever does not answer', () => {
  const { world, see } = showing()
  assert.deepEqual([see('failed'), see('alive')], ['failed', 'failed'])
  world.now += 120_000
  assert.equal(see('alive'), 'alive')
  assert.equal(see('alive'), 'alive')
})

test('one that has answered before a cut is there again at once', () => {
  const { world, see } = showing()
  world.probe = { ...world.probe, hasAnswered: true }
  assert.deepEqual([see('failed'), see('alive')], ['failed', 'alive'])
})
