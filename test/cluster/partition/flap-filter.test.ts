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

/** A flap filter for one member. `see` takes Serf's status and returns the filtered one. */
const createFilter = () => {
  const probe: ProbeState = {
    channel: 'unreachable',
    reach: 'unreachable',
    answeredAt: 0,
    hasAnswered: false,
    misses: 5,
  }
  const state = { now: 0, shown: 'alive' as MemberStatus, probe }
  const filter = createFlapFilter({
    hasFailed: () => state.shown === 'failed',
    probes: { of: () => state.probe },
    now: () => state.now,
  })
  const see = (status: MemberStatus): MemberStatus => {
    state.shown = filter(member(status)).status
    return state.shown
  }
  return { state, see }
}

test('an unreachable member that keeps rejoining stays failed until it answers', () => {
  const { state, see } = createFilter()
  const seen = (['alive', 'failed', 'alive', 'alive', 'failed', 'alive'] as const).map((status) => {
    state.now += 15_000
    return see(status)
  })
  assert.deepEqual(seen, ['alive', 'failed', 'failed', 'failed', 'failed', 'failed'])
  state.probe = { ...state.probe, hasAnswered: true }
  assert.equal(see('alive'), 'alive')
})

test('a member that Serf keeps listing as alive is accepted after two minutes', () => {
  const { state, see } = createFilter()
  assert.deepEqual([see('failed'), see('alive')], ['failed', 'failed'])
  state.now += 120_000
  assert.equal(see('alive'), 'alive')
  assert.equal(see('alive'), 'alive')
})

test('a member that answered before a partition is accepted at once', () => {
  const { state, see } = createFilter()
  state.probe = { ...state.probe, hasAnswered: true }
  assert.deepEqual([see('failed'), see('alive')], ['failed', 'alive'])
})
