import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { observeCluster } from '../../src/history/observe-cluster.ts'
import { toTopology } from '../../src/scheduler/addresses/topology.ts'
import { isDepartedMember } from '../../src/scheduler/departed-hosts.ts'
import { resolveHostId, updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { isSyncing } from '../../src/scheduler/view.ts'
import { capabilityLabels } from '../../src/spec/versions/capabilities.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { placed } from '../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const update = (sim: Simulation, on: string, host: string, body: object): void => {
  sim.on(on, (table, view) => updateHostSpec(table, view, host, body))
  sim.run(2_000)
}

/** Two hosts, of which h2 sends these requests about itself and is then switched off. */
const afterH2Went = (...requests: object[]): Simulation => {
  const sim = createSimulation(2)
  for (const host of sim.hosts) host.engineLabels = capabilityLabels()
  for (const request of requests) update(sim, 'h2', 'h2', request)
  sim.host('h2').kill()
  sim.run(10_000)
  return sim
}

const view = (sim: Simulation) => sim.host('h1').view!

const hasLeft = (sim: Simulation): boolean => toPlacementView(view(sim), 0).hosts[1]?.left === true

describe('a host that has left', () => {
  test('is no failure, no peer of the tunnel, and not expected back', () => {
    const sim = afterH2Went({ leaving: true })
    assert.equal(hasLeft(sim), true)
    assert.equal(observeCluster(view(sim)).get('host/h2 state')?.level, 'off')
    assert.deepEqual(toTopology(view(sim)).peers, [])
    assert.equal(isDepartedMember(view(sim).state, { id: 'h2.1' }), true)
    assert.equal(isDepartedMember(view(sim).state, { id: 'h1.1', host: 'h1' }), false)
  })

  test('is told from its namesake that has joined since', () => {
    const before = view(afterH2Went({ leaving: true }))
    const hosts = new Map([...before.state.hosts].map(([id, host]) => [id, { ...host, name: 'x' }]))
    const twins = { ...before, state: { ...before.state, hosts } }
    assert.deepEqual([resolveHostId(twins, 'x'), resolveHostId(twins, 'x', 'absent')], ['h1', 'h2'])
    const unannounced = { ...twins, state: { ...twins.state, hostSpecs: new Map() } }
    assert.throws(() => resolveHostId(unannounced, 'x'), /id: h1 is up, h2 is unreachable$/)
  })

  test('does not delay the start of the others, and does not count in their majority', () => {
    const sim = afterH2Went({ leaving: true })
    sim.host('h1').kill()
    sim.host('h1').boot()
    sim.run(500)
    assert.deepEqual([isSyncing(view(sim)), hasLeft(sim)], [false, true])
    sim.up('h1', { cron: placed({ is_once: true }) })
    sim.run(3_000)
    assert.deepEqual(sim.where('cron'), ['h1'])
  })

  test('is not one that was only drained, was undrained, or has had another node since', () => {
    assert.equal(hasLeft(afterH2Went({ drained: true })), false)
    assert.equal(hasLeft(afterH2Went({ leaving: true }, { drained: false })), false)
    const sim = afterH2Went({ leaving: true })
    sim.host('h2').boot()
    sim.run(5_000)
    sim.host('h2').kill()
    sim.run(10_000)
    assert.equal(hasLeft(sim), false)
    assert.equal(isDepartedMember(view(sim).state, { id: 'h2.2', host: 'h2' }), false)
  })

  test('says so itself', () => {
    assert.throws(() => update(afterH2Went(), 'h1', 'h2', { leaving: true }), /only h2 itself/)
  })
})

test('the member of a dead host is expected back until the host is removed', () => {
  const sim = afterH2Went()
  const member = { id: 'h2.1', host: 'h2' }
  assert.equal(isDepartedMember(view(sim).state, member), false)
  update(sim, 'h1', 'h2', { forget: true })
  assert.equal(isDepartedMember(view(sim).state, member), true)
})
