import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLivenessTracker } from '../../src/scheduler/liveness.ts'
import { createSimulation } from './simulation.ts'

/** The liveness of h2 after each observation of its member, 100 ms apart. */
const follow = (...observations: { status: string; isSilent?: boolean }[]) => {
  const sim = createSimulation(2)
  sim.run(3_000)
  const { state } = sim.host('h1').view!
  const id = state.hosts.get('h2')!.member
  const track = createLivenessTracker({ self: 'h1', hasPeer: false, hasSynced: () => true })
  track(state, [{ id, status: 'alive' }], 0)
  return observations.map((each, i) => track(state, [{ id, ...each }], 100 * i).liveness.get('h2'))
}

test('a failed host is down at once if probes confirm that, and stays down', () => {
  const failed = { status: 'failed' }
  assert.deepEqual(follow(failed, { ...failed, isSilent: true }, failed), [
    'suspect',
    'down',
    'down',
  ])
})

test('silence alone takes no host down, nor one whose node may be restarting', () => {
  const silent = (status: string) => ({ status, isSilent: true })
  assert.deepEqual(follow(silent('alive'), silent('left')), ['up', 'suspect'])
})
