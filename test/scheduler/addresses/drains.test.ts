import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listDroppedDrains } from '../../../src/host/network/host-network.ts'
import { describeServiceState } from '../../../src/operations/progress/service-state.ts'
import { findAwaitedRouters } from '../../../src/scheduler/addresses/drains.ts'
import { toTopology } from '../../../src/scheduler/addresses/topology.ts'
import { capabilityLabels } from '../../../src/spec/versions/capabilities.ts'
import { toPlacementView } from '../../../src/views/placement-view.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import type { SimulatedHost } from '../simulated-host.ts'
import { drainingEndpoint } from '../simulated-network.ts'
import { createSimulation } from '../simulation.ts'
import { on } from './fixtures.ts'

/** A container drains on h1, and only h3 has not confirmed that. */
const setUp = (replicas = 1) => {
  const sim = createSimulation(3)
  const change = (id: string, fields: Partial<SimulatedHost>): void => {
    Object.assign(sim.host(id), fields, { wakeAt: 0 })
    sim.run(2_000)
  }
  const view = (id = 'h1') => sim.host(id).view!
  const dropped = (id: string) => listDroppedDrains(view(id), toTopology(view(id)))
  const confirm = (id: string) => change(id, { routerFacts: { confirmedDrains: dropped(id) } })
  for (const { id } of sim.hosts) change(id, { engineLabels: capabilityLabels() })
  sim.up('h1', { web: { ...on(), replicas } })
  sim.run(5_000)
  change('h1', { endpoints: [drainingEndpoint('a')] })
  confirm('h1')
  confirm('h2')
  const awaited = (id = 'a') => findAwaitedRouters(view(), dropped('h1')).get(id)
  return { sim, view, change, dropped, confirm, awaited }
}

describe('a drain', () => {
  test('waits until every host has confirmed it, and leaves nothing to report afterwards', () => {
    const { change, confirm, dropped, awaited } = setUp()
    assert.deepEqual(awaited(), ['h3'])
    confirm('h3')
    assert.deepEqual(awaited(), [])
    change('h1', { endpoints: [] })
    assert.deepEqual(dropped('h3'), [])
  })

  test('keeps up from reporting success while a router still leads to the old container', () => {
    const { view, confirm } = setUp()
    const state = () => toServiceViews(view('h2'), new Map())[0]?.state
    assert.equal(state(), 'updating')
    confirm('h3')
    assert.equal(state(), 'ready')
  })

  test('does not count the confirmations of an earlier one, nor a malformed one', () => {
    const { change, awaited } = setUp()
    change('h1', { endpoints: [drainingEndpoint('b')] })
    change('h3', { routerFacts: { confirmedDrains: 'b' as never, lacksRouter: 'no' as never } })
    assert.deepEqual(awaited('b'), ['h1', 'h2', 'h3'])
  })

  test('waits for no host that is older, has no router, or is dead', () => {
    for (const fields of [
      { engineLabels: {} },
      { routerFacts: { lacksRouter: true } },
      { isOn: false },
    ]) {
      const { sim, change, dropped, awaited } = setUp()
      change('h3', fields)
      sim.run(12_000)
      assert.deepEqual([dropped('h1'), awaited()], [['a'], []], JSON.stringify(fields))
    }
  })

  test("of a service's last container is confirmed by nobody, and waits for nobody", () => {
    const { dropped, awaited } = setUp(0)
    assert.deepEqual([dropped('h2'), awaited()], [[], []])
  })

  test('is confirmed by a host that lacks its network', () => {
    const topology = { networks: [], services: [], peers: [] }
    assert.deepEqual(listDroppedDrains(setUp().view('h3'), topology), ['a'])
  })

  test('names the late host in ps and up on any host, once it is slow', () => {
    const { view, change } = setUp()
    const shown = () => [
      ...toPlacementView(view('h2'), 0).hosts[0]!.warnings,
      describeServiceState({ ...toServiceViews(view('h2'), new Map())[0]!, state: 'updating' }),
    ]
    assert.deepEqual(shown(), ['updating'])
    change('h1', { endpoints: [drainingEndpoint('a', true)] })
    assert.deepEqual(shown(), [
      'an old container of shop/web/1 waits for the router of h3 to stop sending it requests',
      'waits for the router of h3 to stop sending requests to an old container',
    ])
  })
})
