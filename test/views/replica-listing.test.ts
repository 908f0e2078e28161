import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { ReplicaListingSchema } from '../../src/cluster/catalog/replicas/schema.ts'
import { readProjectHandlers, setProjectHandlers } from '../../src/scheduler/project-handlers.ts'
import { toReplicaListing } from '../../src/views/replica-listing.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from '../scheduler/simulation.ts'

const listingOn = (sim: Simulation, id: string) => toReplicaListing(sim.host(id).view!, new Map())

test('all hosts list the same replicas, in a form that other nodes accept', () => {
  const sim = createSimulation(3)
  sim.up('h1', {
    web: spec({ replicas: 2 }),
    agent: placed({ is_global: true }),
    huge: placed({ memory: 1e15 }),
  })
  sim.run(10_000)
  const listing = listingOn(sim, 'h1')
  assert.deepEqual(v.parse(ReplicaListingSchema, listing), listing)
  assert.deepEqual(listingOn(sim, 'h3'), listing)
  assert.deepEqual(
    listing.replicas.map(({ id, health }) => `${id} ${health}`),
    [
      'agent/1-h1 ready',
      'agent/1-h2 ready',
      'agent/1-h3 ready',
      'huge/1 waiting',
      'web/1 ready',
      'web/2 ready',
    ].map((text) => `shop/${text}`),
  )
  assert.deepEqual(
    listing.services.map(({ wanted, release }) => [wanted, release?.outcome]),
    [
      [3, 'deployed'],
      [1, undefined],
      [2, 'deployed'],
    ],
  )
})

test('the replica of a lost host is unknown while it has nowhere to go', () => {
  const sim = createSimulation(2)
  sim.up('h1', {
    agent: placed({ is_global: true }),
    db: placed({ has_data: true, constraints: [{ key: 'node.hostname', is: true, value: 'h2' }] }),
  })
  sim.run(10_000)
  sim.partition({ side: ['h2'], between: [] })
  sim.run(30_000)
  const { hosts, replicas } = listingOn(sim, 'h1')
  assert.deepEqual(
    hosts.map(({ state }) => state),
    ['up', 'lost'],
  )
  assert.equal(replicas.find(({ id }) => id === 'shop/db/1')?.health, 'unknown')
})

test('handlers reach the other hosts, and count only while their project has a service', () => {
  const sim = createSimulation(2)
  const handlers = [{ name: 'a.sh', events: ['host-lost'], content: '', run_on: 'all' as const }]
  const onSecond = () => readProjectHandlers(sim.host('h2').table, sim.host('h2').view!).get('shop')
  sim.on('h1', (table) => setProjectHandlers(table, 'shop', handlers))
  sim.run(3_000)
  assert.equal(onSecond(), undefined)
  sim.up('h1', { web: spec() })
  sim.run(3_000)
  const first = onSecond()
  assert.deepEqual(first, handlers)
  sim.on('h1', (table) => setProjectHandlers(table, 'shop', structuredClone(handlers)))
  sim.run(3_000)
  assert.equal(onSecond(), first, 'an up without a change does not restart them')
})

test('a replica stays ready while a new node probes it again', () => {
  const sim = createSimulation(1)
  sim.up('h1', { web: spec() })
  sim.run(10_000)
  const view = sim.host('h1').view!
  const healthWith = (change: object) => {
    const slot = view.slots[0]!
    const { claim } = slot.owner!
    const report = { ...claim.report!, isReady: false, serves: 'runs' as const, ...change }
    const slots = [{ ...slot, owner: { ...slot.owner!, claim: { ...claim, report } } }]
    return toReplicaListing({ ...view, slots }, new Map()).replicas[0]?.health
  }
  assert.deepEqual([healthWith({}), healthWith({ wasReady: true })], ['starting', 'ready'])
})
