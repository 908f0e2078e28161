import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deleteServices } from '../../src/scheduler/desired-state.ts'
import { dropOneOffRecords, storeOneOffRecord } from '../../src/scheduler/one-off-records.ts'
import { lacksRecords } from '../../src/scheduler/view.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { toServiceViews } from '../../src/views/service-view.ts'
import { spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const network = {
  name: 'shop_default',
  scope: 'cluster',
  external: false,
  driver: 'bridge',
  internal: false,
  labels: {},
  options: {},
  ipam: { config: [{ subnet: '10.77.0.0/24' }] },
} as const

const db: ServiceSpec = spec({
  container: { Image: 'db', Env: ['PASSWORD=sesame'] },
  networking: {
    attachments: [{ network, is_default: true, aliases: [], ipv4_address: '10.77.0.10' }],
    addressing: 'direct',
    ports: [],
    links: [],
  },
})

const store = (sim: Simulation): string => {
  let name = ''
  sim.on('h1', (table, view) => {
    const settings = { project: 'shop', service: 'db', spec: db, usesAliases: false }
    name = storeOneOffRecord(table, view, settings)
  })
  return `shop/${name}`
}
const drop = (sim: Simulation, key: string): void =>
  sim.on('h1', (table, view) => dropOneOffRecords(table, view, [key]))
const records = (sim: Simulation) => sim.host('h1').view!.state.services

describe('the record of a one-off container', () => {
  test('has neither the fixed address nor the variables of its service, and is not listed', () => {
    const sim = createSimulation(1)
    const key = store(sim)
    sim.up('h1', { db })
    const addressOf = (key: string) =>
      records(sim).get(key)?.networks?.['shop_default']?.address.ipv4
    assert.equal(addressOf('shop/db'), '10.77.0.10')
    assert.match(addressOf(key) ?? '', /^10\.77\.0\.(?!10$)/)
    assert.doesNotMatch(JSON.stringify(records(sim).get(key)), /sesame/)
    const listed = toServiceViews(sim.host('h1').view!, new Map())
    assert.deepEqual(
      listed.map(({ name }) => name),
      ['db'],
    )
  })

  test('is shared by runs with the same settings, and ends with them if a service has its networks', () => {
    const sim = createSimulation(1)
    sim.up('h1', { db })
    const key = store(sim)
    assert.equal(store(sim), key)
    drop(sim, key)
    assert.deepEqual([...records(sim).keys()], ['shop/db'])
  })

  test('keeps a network that no service has until down', () => {
    const sim = createSimulation(1)
    const key = store(sim)
    drop(sim, key)
    assert.deepEqual([...records(sim).keys()], [key])
    sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
    assert.deepEqual([...records(sim).keys()], [])
  })
})

describe('a lone host that has lost its records', () => {
  const loseRecords = (): Simulation => {
    const sim = createSimulation(1)
    sim.up('h1', { db })
    sim.run(3_000)
    sim.host('h1').boot([])
    sim.run(30_000)
    return sim
  }

  test('refuses a one-off container, whose record would have the replicas removed', () => {
    const sim = loseRecords()
    assert.throws(() => store(sim), {
      code: 'conflict',
      steps: [{ text: 'first run', command: 'serfnode up' }],
    })
    sim.run(3_000)
    assert.deepEqual([...sim.host('h1').containers.keys()], ['shop/db/1'])
    sim.up('h1', { db })
    const key = store(sim)
    assert.ok(records(sim).has(key))
  })

  test('leaves its router as it is until up, but not after down or without replicas', () => {
    const sim = loseRecords()
    const isLeftAlone = (): boolean => lacksRecords(sim.host('h1').view!)
    assert.equal(isLeftAlone(), true)
    sim.up('h1', { db })
    assert.equal(isLeftAlone(), false)
    sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
    sim.run(3_000)
    assert.equal(isLeftAlone(), false)
    sim.host('h1').boot([])
    sim.run(30_000)
    assert.equal(isLeftAlone(), false)
  })
})
