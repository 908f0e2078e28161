import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { rollbackService } from '../../src/scheduler/releases/roll-back.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const OLD = { ...placed({ has_data: true, volumes: ['data'] }), in_place: true, image_mark: 'old' }
const BAD = { version: 'bbbbbbbb', image: 'bad', image_mark: 'new' }

const deploy = (...specs: ServiceSpec[]): Simulation => {
  const sim = createSimulation(2)
  for (const db of specs) {
    sim.up('h1', { db })
    sim.run(10_000)
  }
  return sim
}
const storedSpec = (sim: Simulation) => sim.host('h2').view!.state.services.get('shop/db')!.spec
const listStarts = (sim: Simulation): string =>
  sim.startedVersions.map((line) => line.at(-1)).join('')

describe('a failed update', () => {
  test('does not start the old image on data on which the new one has run', () => {
    const sim = deploy(OLD, { ...OLD, ...BAD }, { ...OLD, ...BAD, version: 'cccccccc' })
    assert.equal(listStarts(sim), 'abc')
  })

  test('can still be rolled back by hand then', () => {
    const sim = deploy(OLD, { ...OLD, ...BAD })
    sim.on('h2', (table, view) => rollbackService(table, view, 'shop/db'))
    sim.run(10_000)
    assert.equal(listStarts(sim), 'aba')
  })

  test('does not start it either if another up has followed before the first one failed', () => {
    const sim = deploy(OLD)
    sim.up('h1', { db: { ...OLD, version: 'bbbbbbbb', image_mark: 'new' } })
    for (let tick = 0; listStarts(sim) !== 'ab' && tick < 100; tick++) sim.run(100)
    sim.run(100)
    sim.up('h1', { db: { ...OLD, ...BAD, version: 'cccccccc', image_mark: 'old' } })
    sim.run(10_000)
    assert.equal(listStarts(sim), 'abc')
  })

  for (const [title, old, changes] of [
    ['with failure_action: rollback', OLD, { rolls_back: true }],
    ['if the image is the same', OLD, { image_mark: 'old' }],
    ['without data', { ...spec(), in_place: true }, {}],
    ['if the data is read-only', { ...OLD, in_place: false }, {}],
  ] as const)
    test(`is rolled back ${title}`, () =>
      assert.equal(storedSpec(deploy(old, { ...old, ...BAD, ...changes })).version, old.version))

  test('does not run the old release of a script once more', () => {
    const script = spec({ image: 'job', restart: { policy: 'on-failure', kills_only: true } })
    assert.equal(listStarts(deploy(script, { ...script, ...BAD })), 'ab')
  })

  test('keeps the callers that the update has named', () => {
    const sim = deploy(spec(), spec({ ...BAD, reachable_from: [] }))
    assert.deepEqual([storedSpec(sim).image, storedSpec(sim).reachable_from], [spec().image, []])
  })
})

describe('a service without restart that 1.18.0 has deployed', () => {
  const restartAfterUp = (image: string) => {
    const before = spec({ image, restart: { policy: 'on-failure' } })
    return storedSpec(
      deploy(before, { ...before, restart: { policy: 'on-failure', kills_only: true } }),
    ).restart
  }

  test('is still restarted if it keeps running', () =>
    assert.deepEqual(restartAfterUp('web'), { policy: 'on-failure' }))

  test('runs once from then on if it has ended', () =>
    assert.equal(restartAfterUp('job').kills_only, true))
})

test('a host that boots starts a replica with data only when it has heard from the others', () => {
  const sim = deploy(OLD)
  sim.host('h1').kill()
  sim.run(10_000)
  sim.partition({ side: ['h1'] })
  sim.host('h1').boot()
  sim.run(10_000)
  assert.deepEqual(sim.where('db'), [])
  sim.run(15_000)
  assert.deepEqual(sim.where('db'), ['h1'])
})
