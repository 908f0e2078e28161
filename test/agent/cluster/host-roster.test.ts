import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { readHostRoster } from '../../../src/agent/cluster/secret/host-roster.ts'
import { updateHostSpec } from '../../../src/scheduler/host-spec.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { createSimulation } from '../../scheduler/simulation.ts'

const start = (older?: string) => {
  const sim = createSimulation(3, 1)
  if (older) sim.host(older).engineLabels = {}
  sim.up('h1', { web: spec({ replicas: 3 }) })
  sim.run(5_000)
  return { sim, read: () => readHostRoster(sim.host('h1').table.records()) }
}

describe('what a host tells the coordinator of a new secret', () => {
  test('names a removed host and its last member', () => {
    const { sim, read } = start()
    const member = read().hosts.find(({ id }) => id === 'h3')?.member
    sim.host('h3').kill()
    sim.run(15_000)
    sim.on('h1', (table, view) => updateHostSpec(table, view, 'h3', { forget: true }))
    const { hosts, removed } = read()
    assert.deepEqual(
      [hosts.map(({ id }) => id).sort(), removed],
      [
        ['h1', 'h2'],
        ['h3', member],
      ],
    )
  })

  test('marks the hosts of an older version', () => {
    const outdated = start('h2')
      .read()
      .hosts.filter(({ is_outdated }) => is_outdated)
    assert.deepEqual(
      outdated.map(({ id }) => id),
      ['h2'],
    )
  })
})
