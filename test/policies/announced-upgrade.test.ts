import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { quorumMargin } from '../../src/scheduler/liveness.ts'
import { UPGRADE_GRACE_MS, UPGRADE_LABEL } from '../../src/spec/versions/upgrade-grace.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { simulateAlerts } from './simulated-alerts.ts'

/** The node of the singleton's host has been away for four minutes. */
const stopNode = (announcedMs: number) => {
  const sim = simulateAlerts({ cron: placed({ is_once: true }), web: spec({ replicas: 3 }) })
  const [id = ''] = sim.where('cron')
  sim.on(id, (table, view) => {
    const until = new Date(table.now() + announcedMs).toISOString()
    updateHostSpec(table, view, id, { labels: { [UPGRADE_LABEL]: until } })
  })
  sim.run(1_000)
  sim.starts.length = 0
  sim.host(id).isOn = false
  sim.run(240_000)
  return { sim, id }
}

describe('a host that has announced its upgrade', () => {
  test('causes no failover and no alert, until its time is up', () => {
    const { sim, id } = stopNode(UPGRADE_GRACE_MS)
    assert.deepEqual([sim.starts, sim.received()], [[], []])
    // The singleton then waits for the host to be fenced.
    sim.run(100_000)
    assert.equal(sim.starts.length, 2)
    assert.match(sim.received().join(), new RegExp(`${id} is lost`))
  })

  test('has no vote meanwhile, so that a host which is cut off knows that it is in a minority', () => {
    const { sim, id } = stopNode(UPGRADE_GRACE_MS)
    const [alone = '', other = ''] = sim.where('web').filter((each) => each !== id)
    sim.host(other).isOn = false
    sim.run(20_000)
    sim.on(alone, (_, { liveness }) => assert.equal(quorumMargin(liveness), -1))
  })

  test('is not fenced as soon as its time is up, since its router may still answer', () => {
    const { sim, id } = stopNode(UPGRADE_GRACE_MS)
    const [other = ''] = sim.where('web').filter((each) => each !== id)
    sim.run(65_000)
    sim.on(other, (_, { liveness }) => assert.equal(liveness.get(id), 'down'))
  })

  test('is not waited for if that time has passed, or is a day ahead', () => {
    for (const announcedMs of [0, 86_400_000]) {
      const { sim } = stopNode(announcedMs)
      assert.deepEqual([sim.starts.length, sim.received().length], [2, 1])
    }
  })
})
