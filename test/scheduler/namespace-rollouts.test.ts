import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deleteServices } from '../../src/scheduler/desired-state.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { toServiceViews } from '../../src/views/service-view.ts'
import { spec } from '../runtime/replicas/fixtures.ts'
import { joining } from '../runtime/replicas/joining.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const vpn = spec({ in_place: true })
const app = joining('vpn')
const next = (base: ServiceSpec, image = 'app'): ServiceSpec => ({
  ...base,
  version: 'bbbbbbbb',
  image,
})

const after = (...ups: Record<string, ServiceSpec>[]): Simulation => {
  const sim = createSimulation(1)
  for (const services of ups) {
    sim.up('h1', services)
    sim.run(10_000)
  }
  return sim
}
const views = (sim: Simulation) => toServiceViews(sim.host('h1').view!, new Map())
/** Such as `app a ready`: the name, the first letter of the version, and the state. */
const states = (sim: Simulation): string[] =>
  views(sim)
    .map(({ name, version, state }) => `${name} ${version[0]} ${state}`)
    .sort()

describe('an update of services that share namespaces', () => {
  test('completes for all', () => {
    const sim = after({ vpn, app }, { vpn: next(vpn), app: next(app) })
    assert.deepEqual(states(sim), ['app b ready', 'vpn b ready'])
  })

  test('is rolled back for all if the joiner fails, and says which one did', () => {
    const sim = after({ vpn, app }, { vpn: next(vpn), app: next(app, 'bad') })
    assert.deepEqual(states(sim), ['app a ready', 'vpn a ready'])
    const { trouble } = views(sim).find(({ name }) => name === 'vpn') ?? {}
    assert.match(trouble?.reason ?? '', /^app, which shares namespaces with it, failed: exited/)
  })

  test('is rolled back for all if the owner fails', () => {
    const sim = after({ vpn, app }, { vpn: next(vpn, 'bad'), app: next(app) })
    assert.deepEqual(states(sim), ['app a ready', 'vpn a ready'])
  })

  test('of one joiner is not undone by another that has failed for long', () => {
    const other = joining('vpn', spec({ image: 'bad' }))
    const sim = after({ vpn, app, other }, { app: next(app) })
    assert.deepEqual(states(sim), ['app b ready', 'other a failed', 'vpn a ready'])
  })

  test('never returns by itself to a version that bypasses the owner of the network', () => {
    const sim = after({ vpn, app: spec() }, { app: next(app, 'bad') })
    assert.deepEqual(states(sim), ['app b failed', 'vpn a ready'])
  })
})

test('a joiner whose owner is not deployed fails, even without a dependency on it', () => {
  const sim = after({ vpn }, { app: { ...app, needs: [], image: 'bad' } })
  sim.on('h1', (table, view) => deleteServices(table, view, 'shop', ['vpn']))
  sim.run(5_000)
  assert.equal(views(sim)[0]?.trouble?.reason, 'cannot start: dependency vpn is not deployed')
})
