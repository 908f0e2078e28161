import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { capabilityLabels } from '../../src/spec/versions/capabilities.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const SEEDS = 20
const services = (image: string) => ({
  web: spec({ replicas: 3, image }),
  db: placed({ has_data: true, volumes: ['data'] }),
})

const deploy = (count: number, seed = 1, older?: string): Simulation => {
  const sim = createSimulation(count, seed)
  for (const host of sim.hosts) if (host.id !== older) host.engineLabels = capabilityLabels()
  sim.up('h2', services('old-word'))
  sim.run(5_000)
  return sim
}
const remove = (sim: Simulation, from: string, name: string): void =>
  sim.on(from, (table, view) => updateHostSpec(table, view, name, { forget: true }))
const hostsSeenBy = (sim: Simulation, id: string): string[] => [
  ...sim.host(id).view!.state.hosts.keys(),
]

describe('a removed host', () => {
  test('gets nothing that was set since and runs nothing, however it comes back', () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const sim = deploy(3 + (seed % 2), seed)
      const removed = sim.host('h2')
      if (seed % 3 === 0) removed.kill()
      // With four hosts, h4 is away too and goes on taking its records.
      sim.partition({ side: ['h2', 'h4'] })
      sim.run(15_000)
      remove(sim, 'h1', 'h2')
      sim.up('h1', services('new-word'))
      sim.run(10_000 * sim.random())
      const assertUninformed = () =>
        assert.doesNotMatch(JSON.stringify(removed.table.all()), /new-word/, `seed ${seed}`)
      sim.partition({ side: [] })
      if (!removed.isOn) removed.boot()
      sim.run(15_000)
      assertUninformed()
      removed.kill()
      removed.boot()
      sim.run(5_000)
      assertUninformed()

      assert.deepEqual(
        [[...removed.containers.keys()], [...removed.data]],
        [[], ['data']],
        `seed ${seed}`,
      )
      assert.match(toPlacementView(removed.view!, 0).excluded ?? '', /was removed/)
      assert.deepEqual([sim.where('web').length, sim.where('db').length], [3, 0], `seed ${seed}`)
      for (const { id } of sim.hosts.filter((host) => host !== removed)) {
        assert.ok(!hostsSeenBy(sim, id).includes('h2'), `seed ${seed}: ${id} lists h2`)
      }
    }
  })

  test('cannot change the cluster with what was done on it meanwhile', () => {
    const sim = deploy(3)
    sim.partition({ side: ['h2'] })
    sim.run(15_000)
    remove(sim, 'h1', 'h2')
    sim.run(1_000)
    sim.up('h2', { extra: spec() }, 'other')
    sim.partition({ side: [] })
    sim.run(10_000)
    assert.deepEqual([...sim.host('h3').view!.state.projects], ['shop'])
  })

  test('goes on as a cluster of its own if it has removed the others too', () => {
    const sim = deploy(2)
    sim.partition({ side: ['h2'] })
    sim.run(15_000)
    remove(sim, 'h1', 'h2')
    remove(sim, 'h2', 'h1')
    sim.partition({ side: [] })
    sim.run(10_000)
    assert.deepEqual([hostsSeenBy(sim, 'h1'), hostsSeenBy(sim, 'h2')], [['h1'], ['h2']])
    assert.deepEqual(sim.where('db'), ['h2'])
  })
})
