import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { placeOneOff } from '../../src/scheduler/place-one-off.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const db = placed({ has_data: true, volumes: ['data'] })

/** The services run after an `up` on h2. */
const running = (services: Record<string, ServiceSpec>): Simulation => {
  const sim = createSimulation(3)
  sim.up('h2', services)
  sim.run(5_000)
  return sim
}

/** The host that a `run` on h1 gets. */
const place = (sim: Simulation, name: string, service: ServiceSpec, usesLocalPath = false) =>
  placeOneOff(sim.host('h1').view!, { serviceKey: `shop/${name}`, spec: service, usesLocalPath })

describe('a one-off container', () => {
  test('without data runs on the host of the command', () => {
    assert.equal(place(running({ web: spec() }), 'web', spec()), 'h1')
  })

  test('follows a volume, whichever service uses it, even to a drained host', () => {
    const sim = running({ db })
    assert.equal(place(sim, 'backup', db), 'h2')
    sim.on('h1', (table, view) => updateHostSpec(table, view, 'h2', { drained: true }))
    assert.equal(place(sim, 'db', db), 'h2')
  })

  test('runs on the host that the paths of its service refer to', () => {
    const web = placed({ of_home: ['path /conf'] })
    assert.equal(place(running({ web }), 'web', web), 'h2')
  })

  test('is refused while the host of its data is unreachable', () => {
    const sim = running({ db })
    sim.partition({ side: ['h2'] })
    sim.run(15_000)
    assert.throws(() => place(sim, 'db', db), /its data is on h2, but h2 is unreachable/)
  })

  test('is refused if its data and a path of the command line are on different hosts', () => {
    assert.throws(() => place(running({ db }), 'db', db, true), /h2 lacks the path/)
  })

  test('is refused if its volumes are on different hosts', () => {
    const sim = running({ db })
    sim.up('h3', { cache: placed({ has_data: true, volumes: ['cache'] }) })
    sim.run(5_000)
    const both = placed({ has_data: true, volumes: ['data', 'cache'] })
    assert.throws(() => place(sim, 'backup', both), /parts of its data are on h2 and h3/)
  })
})
