import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { planRebalance } from '../../src/scheduler/rebalance.ts'
import type { MountedPath } from '../../src/spec/service/mounted-paths.ts'
import type { PlacementSpec, ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { placed } from '../runtime/replicas/fixtures.ts'
import { replicaOn, serviceOn } from './job-fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const ON_H2 = { source: '/shop/x', path: './x', hosts: ['h2'] }
const withCopy = (digit: string, placement: Partial<PlacementSpec> = {}, replicas = 2) =>
  placed(placement, { replicas, paths: [{ ...ON_H2, copy: digit.repeat(32) }] })
const notOn = (value: string) => ({ constraints: [{ key: 'node.hostname', is: false, value }] })

const deploy = (web: ServiceSpec, sim = createSimulation(3), from = 'h1'): Simulation => {
  sim.up(from, { web })
  sim.run(15_000)
  return sim
}
const setDrained = (sim: Simulation, drained: boolean): void => {
  sim.on('h1', (table, view) => updateHostSpec(table, view, 'h2', { drained }))
  sim.run(15_000, () => assert.ok(sim.where('web').length >= 2))
}

describe('replicas with project files', () => {
  test('stay on the host that has them, leave it for a drain, and return without a gap', () => {
    const sim = deploy(withCopy('a'))
    assert.deepEqual(
      [sim.where('web'), planRebalance(sim.host('h1').view!).size],
      [['h2', 'h2'], 0],
    )
    setDrained(sim, true)
    assert.deepEqual(
      [sim.where('web'), replicaOn(sim, 'h1', 'web').copies],
      [['h1', 'h3'], ['./x']],
    )
    setDrained(sim, false)
    assert.deepEqual([sim.where('web'), sim.starts.length], [['h2', 'h2'], 6])
  })

  test('run elsewhere, and stay there, if the file asks for that', () => {
    for (const placement of [{ most_per_host: 1 }, notOn('h3')]) {
      const sim = deploy(withCopy('a', placement))
      assert.deepEqual([new Set(sim.where('web')).size, sim.starts.length], [2, 2])
    }
  })

  test('return after a power cut or a partition, and a singleton never runs twice for that', () => {
    for (let seed = 1; seed <= 6; seed++) {
      const sim = deploy(
        { ...withCopy('a', { is_once: true }, 1), in_place: true },
        createSimulation(3, seed),
      )
      const wait = () => sim.run(60_000, () => assert.ok(sim.where('web').length <= 1))
      if (seed % 2) sim.host('h2').kill()
      else sim.partition({ side: ['h2'] })
      wait()
      assert.match(sim.where('web').join(), /^h[13]$/)
      if (seed % 2) sim.host('h2').boot()
      else sim.partition({ side: [] })
      wait()
      assert.deepEqual([sim.where('web'), sim.starts.length], [['h2'], 3])
    }
  })

  test('are replaced for a changed file only while one uses the copy, and only once', () => {
    const sim = deploy(withCopy('a'))
    const versionWith = (digit: string) =>
      serviceOn(deploy(withCopy(digit), sim), 'h1', 'web').version
    assert.equal(versionWith('b'), 'aaaaaaaa')
    setDrained(sim, true)
    const changed = versionWith('c')
    assert.notEqual(changed, 'aaaaaaaa')
    assert.equal(versionWith('c'), changed)
  })
})

describe('a replica with a path that has no copy', () => {
  const withPath = (path: Partial<MountedPath>, placement = {}) =>
    placed(
      { of_home: ['path /shop/x'], ...placement },
      { paths: [{ ...ON_H2, lacking: ['h1'], ...path }] },
    )

  test('starts neither on a host that lacks it nor on one that joined later, whatever its constraints', () => {
    const sim = deploy(withPath({}, notOn('h2')))
    assert.deepEqual(sim.starts, [])
    assert.match(replicaOn(sim, 'h1', 'web').stuck!, /h1 lacks \/shop\/x, which is on h2/)
  })

  test('starts where the project keeps it, or else once up runs there', () => {
    assert.deepEqual(deploy(withPath({ home: 'h2' })).where('web'), ['h2'])
    const sim = deploy(withPath({}))
    assert.deepEqual(sim.starts, [])
    assert.deepEqual(deploy(withPath({}), sim, 'h2').where('web'), ['h2'])
  })
})
