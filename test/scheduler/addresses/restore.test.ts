import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { serviceCodec } from '../../../src/scheduler/records/kinds.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { createSimulation, type Simulation } from '../simulation.ts'
import { NET, network, networkOf, on, setRoutes, sliceOf } from './fixtures.ts'

/** As an edit through a release that does not know `networks`. */
const dropNetworks = (sim: Simulation, ...names: string[]): void => {
  sim.on('h2', (table, { state }) => {
    for (const key of names.map((name) => `shop/${name}`)) {
      const { networks: _, ...record } = state.services.get(key)!
      table.put(serviceCodec.key(key), serviceCodec.encode(record))
    }
  })
  sim.run(3_000)
}

const deploy = (sim: Simulation, services: Record<string, ServiceSpec>): void => {
  sim.up('h1', services)
  sim.run(4_000)
}

const containersAndSlices = (sim: Simulation) =>
  structuredClone(sim.hosts.map(({ id, containers }) => [containers, sliceOf(sim, id)]))

/** A route keeps the network from the subnet that it prefers, and is gone afterwards. */
const deployDisplaced = (sim: Simulation, services: Record<string, ServiceSpec>): void => {
  setRoutes(sim, 'h1', ['10.208.0.0/12'])
  deploy(sim, services)
  setRoutes(sim, 'h1', [])
}

describe('after an old release has dropped the networks of a record', () => {
  test('the network has the subnet in use, and no container or slice changes', () => {
    const sim = createSimulation(2)
    deployDisplaced(sim, { web: on(network(), { replicas: 2 }) })
    const [{ subnet }, before] = [networkOf(sim).layout, containersAndSlices(sim)]
    dropNetworks(sim, 'web')
    assert.equal(networkOf(sim).layout.subnet, subnet)
    assert.deepEqual(containersAndSlices(sim), before)
  })

  test('the network has the IPv6 subnet in use', () => {
    const sim = createSimulation(2)
    deploy(sim, { web: on(network({ enable_ipv6: true })) })
    const ipv4 = sliceOf(sim, 'h1')!.addresses.at(-1)!
    const addresses = { [NET]: { ipv4, ipv6: 'fd73:6572:666e:7:ffff:ffff:ffff:f801' } }
    sim.host('h1').endpoints = [
      { id: 'shop/web/2', service: 'shop/web', names: [], state: 'ready', addresses },
    ]
    setRoutes(sim, 'h1', [])
    dropNetworks(sim, 'web')
    assert.equal(networkOf(sim).layout.ipv6?.subnet, 'fd73:6572:666e:7::/64')
  })

  for (const dropped of [['db'], ['db', 'web']]) {
    test(`a direct service has the address of its container (${dropped.join(', ')})`, () => {
      const sim = createSimulation(2)
      const db = on(network(), { networking: { ...on().networking!, addressing: 'direct' } })
      deploy(sim, { db, web: on() })
      const before = containersAndSlices(sim)
      dropNetworks(sim, ...dropped)
      assert.deepEqual(containersAndSlices(sim), before)
    })
  }
})
