import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { assignLinkAddresses } from '../../../src/network/topology/link-addresses.ts'
import { planProxy, planReplicaBackends } from '../../../src/network/topology/proxy-routes.ts'
import { selectBackends } from '../../../src/network/topology/select-endpoints.ts'
import { describeServiceState } from '../../../src/operations/progress/service-state.ts'
import { on, topologyOf } from '../addresses/fixtures.ts'
import { serviceOn } from '../job-fixtures.ts'
import type { Simulation } from '../simulation.ts'
import { db, hostOf, PRIMARY, setPrimary, withMembers } from './fixtures.ts'

const start = (): Simulation => withMembers(3, db({ ...PRIMARY, networking: on().networking }))

/** Where the name leads on each host that is on. */
const listBackends = (sim: Simulation): string[] =>
  sim.hosts
    .filter(({ isOn }) => isOn)
    .map(
      ({ id }) =>
        `${selectBackends(topologyOf(sim, id).services[0]!.endpoints).map((each) => each.id.at(-1))}`,
    )

describe('the name of a service with a primary', () => {
  test('leads nowhere while no replica passes, and up waits', () => {
    const sim = start()
    assert.deepEqual(listBackends(sim), ['', '', ''])
    assert.match(describeServiceState(serviceOn(sim, 'h1', 'db')), /^waits for a replica to pass/)
    assert.equal(topologyOf(sim).services[0]?.hasPrimary, true)
    setPrimary(sim, 2)
    assert.deepEqual(listBackends(sim), ['2', '2', '2'])
    assert.equal(serviceOn(sim, 'h1', 'db').state, 'ready')
  })

  test('leads there from a node that asks any host, while each replica keeps its own route', () => {
    const sim = start()
    setPrimary(sim, 2)
    const topology = topologyOf(sim, hostOf(sim, 1).id)
    const links = assignLinkAddresses(topology)
    const services = [{ project: 'shop', name: 'db', names: [], routed: topology.services[0]! }]
    const [route] = planProxy(services, { 'db.shop': '172.30.0.9' }, links).routes
    assert.deepEqual(
      route?.service?.localBackends?.map(({ ip }) => ip),
      [links.ofService('shop/db')],
    )
    assert.equal([...planReplicaBackends(services, links).values()].flat().length, 1)
  })

  test('leads to the later of two, although the clock of its host is behind', () => {
    const sim = start()
    hostOf(sim, 3).skewMs = -3_600_000
    setPrimary(sim, 1)
    setPrimary(sim, 3)
    assert.deepEqual(listBackends(sim), ['3', '3', '3'])
    setPrimary(sim, 3, false)
    assert.deepEqual(listBackends(sim), ['1', '1', '1'])
  })

  test('leads to one on a lost host only while no other passes', () => {
    const sim = start()
    setPrimary(sim, 2)
    setPrimary(sim, 3)
    hostOf(sim, 3).kill()
    sim.run(15_000)
    assert.deepEqual(listBackends(sim), ['2', '2'])
    setPrimary(sim, 2, false)
    assert.deepEqual(listBackends(sim), ['3', '3'])
    assert.equal(serviceOn(sim, hostOf(sim, 1).id, 'db').has_primary, false)
  })
})
