import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findAbandonedReplicas } from '../../../src/scheduler/health/abandon-replicas.ts'
import type { Slot } from '../../../src/scheduler/slots.ts'
import type { ClusterView } from '../../../src/scheduler/view.ts'
import { placed, spec } from '../../runtime/replicas/fixtures.ts'
import { createSimulation } from '../simulation.ts'

const KEY = 'shop/web/1'

/** The view of the host of `web`, whose engine hangs while the replicas `silent` do not answer. */
const degradedView = (hostCount: number, silent = [KEY]): ClusterView => {
  const sim = createSimulation(hostCount)
  sim.up('h1', { web: spec() })
  sim.run(4_000)
  const view = sim.host(sim.where('web')[0]!).view!
  const own = {
    ...view.state.hosts.get(view.self)!,
    engineFault: { silent, isLasting: false } as never,
  }
  return { ...view, state: { ...view.state, hosts: new Map(view.state.hosts).set(view.self, own) } }
}

const abandons = (view: ClusterView, changes: object = {}): boolean =>
  findAbandonedReplicas({ ...view, slots: [{ ...view.slots[0], ...changes } as Slot] }).has(KEY)

describe('a degraded host', () => {
  test('gives up a silent replica, unless that is tied to it or was stopped', () => {
    const view = degradedView(2)
    const report = { version: spec().version, status: { state: 'stopped' } }
    assert.equal(abandons(view), true)
    assert.equal(abandons(view, { service: { spec: placed({ has_data: true }) } }), false)
    assert.equal(abandons(view, { globalHost: view.self }), false)
    assert.equal(abandons(view, { run: {} }), false)
    assert.equal(abandons(view, { owner: { host: view.self, claim: { report } } }), false)
  })

  test('keeps a replica that no other host would take', () => {
    assert.equal(abandons(degradedView(1)), false)
  })

  test('keeps a replica that misses an update while the fault may be brief', () => {
    assert.equal(
      abandons(degradedView(2, []), { service: { spec: spec({ version: 'bbbbbbbb' }) } }),
      false,
    )
  })
})
