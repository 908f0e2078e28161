import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { rollbackService } from '../../src/scheduler/releases/roll-back.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation } from './simulation.ts'

/** The running versions after these were deployed on h1 and a rollback was requested on h2. */
const afterRollback = (...versions: ServiceSpec[]): string[] => {
  const sim = createSimulation(2)
  for (const web of versions) {
    sim.up('h1', { web })
    sim.run(10_000)
  }
  sim.on('h2', (table, view) => rollbackService(table, view, 'shop/web'))
  sim.run(10_000)
  return sim.hosts.flatMap(({ id, containers }) =>
    [...containers.values()].map((container) => `${id} ${container.spec.version[0]}`),
  )
}

describe('a rollback', () => {
  const second = spec({ version: 'bbbbbbbb', replicas: 2 })

  test('returns to the previous stable version, and keeps the replica count', () => {
    const bad = { ...second, version: 'cccccccc', image: 'bad' }
    assert.deepEqual(afterRollback(spec(), second, second, bad), ['h1 a', 'h2 a'])
  })

  test('runs that version on the host that has its paths', () => {
    assert.deepEqual(afterRollback(placed({ of_home: ['path /srv/conf'] }), second), [
      'h1 a',
      'h1 a',
    ])
  })

  test('is refused for a first version', () => {
    assert.throws(() => afterRollback(spec()), /shop\/web has no earlier version/)
  })
})

test('a rollback that is requested twice does not bring the newer version back', () => {
  const sim = createSimulation(1)
  for (const version of ['aaaaaaaa', 'bbbbbbbb']) {
    sim.up('h1', { web: spec({ version }) })
    sim.run(5_000)
  }
  const rollBack = () =>
    sim.on('h1', (table, view) => rollbackService(table, view, 'shop/web', { version: 'aaaaaaaa' }))
  rollBack()
  assert.throws(rollBack, /has changed meanwhile/)
})

test('a failed migration does not undo the rollback of a service that needs it', () => {
  const sim = createSimulation(1)
  const needs = [{ service: 'job', condition: 'service_completed_successfully' } as const]
  for (const [version, image] of [
    ['aaaaaaaa', 'job'],
    ['bbbbbbbb', 'job'],
    ['cccccccc', 'bad'],
  ]) {
    sim.up('h1', { job: spec({ version, image }), web: spec({ version, needs }) })
    sim.run(10_000)
  }
  sim.on('h1', (table, view) => rollbackService(table, view, 'shop/web'))
  sim.run(10_000)
  assert.equal(sim.host('h1').containers.get('shop/web/1')?.spec.version, 'aaaaaaaa')
})

test('a rollback to a version of an attached up replaces one replica at a time', () => {
  const sim = createSimulation(1)
  for (const web of [spec({ replaces_at_once: true }), spec({ version: 'bbbbbbbb' })]) {
    sim.up('h1', { web })
    sim.run(5_000)
  }
  sim.on('h1', (table, view) => rollbackService(table, view, 'shop/web'))
  assert.deepEqual(sim.host('h1').view!.state.services.get('shop/web')?.spec, spec())
})
