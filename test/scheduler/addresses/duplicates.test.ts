import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toTopology } from '../../../src/scheduler/addresses/topology.ts'
import { createSimulation } from '../simulation.ts'
import { on } from './fixtures.ts'

test('a replica that runs twice after a partition gets new connections only where it stays', () => {
  const sim = createSimulation(2)
  sim.up('h1', { web: on() })
  sim.run(5_000)
  const view = sim.host('h1').view!
  const owner = view.slots[0]!.owner!.host
  const other = owner === 'h1' ? 'h2' : 'h1'
  const { hosts } = view.state
  const { endpoints } = hosts.get(owner)!.network!
  const standIn = { ...hosts.get(other)!, network: { endpoints, problems: [], routes: [] } }
  const state = { ...view.state, hosts: new Map(hosts).set(other, standIn) }
  const states = (liveness = view.liveness) => {
    const { endpoints } = toTopology({ ...view, self: owner, state, liveness }).services[0]!
    return endpoints.map(({ location, state }) => `${location} ${state}`).sort()
  }
  assert.deepEqual(states(), ['local ready', 'remote draining'])
  assert.deepEqual(states(new Map(view.liveness).set(owner, 'suspect')), [
    'local ready',
    'remote ready',
  ])
})
