import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findDueRuns } from '../../../src/operations/up/apply-specs.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import { broken, version } from '../../scheduler/releases/fixtures.ts'
import { createSimulation } from '../../scheduler/simulation.ts'

const need = { service: 'db', condition: 'service_started' } as const
const first = {
  db: version('a'),
  web: version('a', { needs: [{ ...need, restart: true }] }),
  plain: version('a', { needs: [need] }),
}

/** What the last of these `up`s restarts, on another host and knowing nothing of the earlier ones. */
const restartedAfter = (...ups: Record<string, ServiceSpec>[]): string[] => {
  const sim = createSimulation(2)
  for (const specs of [first, ...ups]) {
    sim.up('h1', specs)
    sim.run(10_000)
  }
  const after = toServiceViews(sim.host('h2').view!, new Map())
  return [...findDueRuns(ups.at(-1)!, { before: after, after }).keys()]
}

describe('an up that follows an interrupted one', () => {
  const db = version('b')

  test('restarts the dependents with restart: true', () => {
    assert.deepEqual(restartedAfter({ ...first, db }, { ...first, db }), ['web'])
  })

  test('restarts none that either of them leaves out', () => {
    assert.deepEqual(restartedAfter({ db }, { ...first, db }), [])
    assert.deepEqual(restartedAfter({ ...first, db }, { db }), [])
  })

  test('restarts none if the dependency was rolled back', () => {
    assert.deepEqual(restartedAfter({ ...first, db: broken('b') }), [])
    assert.deepEqual(restartedAfter({ ...first, db: broken('b') }, first), [])
  })
})
