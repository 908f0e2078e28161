import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { stableHash } from '../../../src/lib/hash.ts'
import type { Backend } from '../../../src/network/endpoints/endpoint.ts'
import type { LegacyService } from '../../../src/network/migrations/proxied-replicas.ts'
import { assignLinkAddresses } from '../../../src/network/topology/link-addresses.ts'
import {
  listProxiedServices,
  listProxyKeys,
  planProxy,
} from '../../../src/network/topology/proxy-routes.ts'
import type { TopologyService } from '../../../src/network/topology/topology.ts'
import { service, topologyOf } from './topologies.ts'

const planFor = (services: TopologyService[], legacy: LegacyService[] = []) => {
  const topology = topologyOf(services)
  const proxied = listProxiedServices(topology, legacy)
  const addresses = listProxyKeys(proxied).map((key, index) => [key, `172.18.200.${index + 1}`])
  const links = assignLinkAddresses(topology)
  return { ...planProxy(proxied, Object.fromEntries(addresses), links), links }
}

const ips = (backends: readonly Backend[] = []): string[] => backends.map(({ ip }) => ip)

const legacyService = (project: string, name: string): LegacyService => ({
  project,
  name,
  aliases: [],
  local: [{ backend: { id: name, ip: '172.18.0.5', isRemoteProxy: false }, isReady: true }],
  remote: [],
})

describe("the node's proxy", () => {
  const db = service('shop/db', 10, { containers: { 100: {}, 101: { location: 'remote' } } })
  const store = service('shop/store', 11, { on: { inner: {} } })

  test('reaches an exported service by its link address, and offers its local replicas to other hosts', () => {
    const { routes, hosts, links } = planFor([db, store])
    assert.equal(hosts, '172.18.200.1 db.shop.serf\n')
    const [route, ...others] = routes
    assert.deepEqual(others, [])
    assert.deepEqual(ips(route?.backends), [links.ofService('shop/db')])
    assert.equal(route?.service?.id, stableHash('db.shop'))
    assert.deepEqual(ips(route?.service?.localBackends), [links.ofEndpoint('10.1.0.100')])
  })

  test('leaves out of its hosts file an alias that would be more than one name there', () => {
    const aliases = ['sql.v2', 'x\n192.0.2.1 example.com y', 'a b', '#']
    const attachments = db.attachments.map((attachment) => ({ ...attachment, aliases }))
    const { hosts } = planFor([{ ...db, attachments }])
    assert.equal(hosts, '172.18.200.1 db.shop.serf sql.v2.shop.serf\n')
  })

  test('serves other services only while their own project has legacy replicas', () => {
    assert.match(planFor([store], [legacyService('shop', 'old')]).hosts, /store\.shop\.serf/)
    assert.doesNotMatch(planFor([store], [legacyService('blog', 'old')]).hosts, /store/)
  })

  test('gives the router an address for the legacy replicas that cannot lead back to it', () => {
    const { routes, legacyBackends, links } = planFor([db], [legacyService('shop', 'db')])
    const backendsAt = (address: string | undefined) =>
      ips(routes.find(({ virtualAddress }) => virtualAddress === address)?.backends)
    assert.deepEqual(backendsAt('172.18.200.1'), ['172.18.0.5', links.ofService('shop/db')])
    assert.deepEqual(backendsAt(legacyBackends.get('shop/db')?.address), ['172.18.0.5'])
  })
})
